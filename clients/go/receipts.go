package rustqueue

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// batchLimit is the most jobs in one response, and the most receipts in one request.
const batchLimit = 100

// action is what to do with a lease. Leases with equal actions can share a request.
type action struct {
	verb         string
	errorText    string
	delay        time.Duration
	keepsAttempt bool
}

var (
	extend   = action{verb: "extend"}
	finish   = action{verb: "finish"}
	giveBack = action{verb: "requeue", keepsAttempt: true}
)

type result struct {
	Status  int    `json:"status"`   // 200, or 410 if the lease was already over
	Reason  string `json:"reason"`   // why it was over
	LeaseMs int    `json:"lease_ms"` // what remains after an extension
}

// receipts sends the receipts of one Topic on one Broker.
type receipts struct {
	transport      *transport
	topic, channel string
	fallback       fallback
}

// limit returns how many receipts fit in one request.
func (r *receipts) limit() int {
	if r.fallback.active() {
		return 1
	}
	return batchLimit
}

// send returns results for as many of the receipts as the server takes at once, in order.
func (r *receipts) send(ctx context.Context, a action, receipts []string, timeout time.Duration) ([]result, error) {
	if !r.fallback.active() && (len(receipts) > 1 || a.keepsAttempt) {
		results, err := r.sendBatch(ctx, a, receipts[:least(len(receipts), batchLimit)], timeout)
		if !r.fallback.activateFor(err) {
			return results, err
		}
	}
	return r.sendSingle(ctx, a, receipts[0], timeout)
}

func (r *receipts) sendBatch(ctx context.Context, a action, receipts []string, timeout time.Duration) ([]result, error) {
	query := url.Values{"receipts": {strings.Join(receipts, ",")}}
	if a.keepsAttempt {
		query.Set("attempt", "false")
	}
	reply, err := r.post(ctx, a, query, timeout)
	if err != nil {
		return nil, err
	}
	var body struct{ Results []result }
	if err := json.Unmarshal(reply.body, &body); err != nil {
		return nil, r.transport.unexpected(err)
	}
	if len(body.Results) != len(receipts) {
		return nil, r.transport.unexpected(fmt.Errorf("it has %d of %d results", len(body.Results), len(receipts)))
	}
	return body.Results, nil
}

// sendSingle uses only what 0.15.0 understands, where giving a job back is an ordinary requeue.
func (r *receipts) sendSingle(ctx context.Context, a action, receipt string, timeout time.Duration) ([]result, error) {
	reply, err := r.post(ctx, a, url.Values{"receipt": {receipt}}, timeout)
	if err != nil {
		return nil, err
	}
	single := result{Status: reply.status}
	if reply.status == http.StatusGone {
		err = json.Unmarshal(reply.body, &single)
	} else if a == extend {
		single.LeaseMs, err = strconv.Atoi(string(reply.body))
	}
	if err != nil {
		return nil, r.transport.unexpected(err)
	}
	return []result{single}, nil
}

func (r *receipts) post(ctx context.Context, a action, query url.Values, timeout time.Duration) (*response, error) {
	query.Set("topic", r.topic)
	query.Set("channel", r.channel)
	setDelay(query, a.delay)
	return r.transport.post(ctx, request{path: "/v1/" + a.verb, query: query, body: []byte(a.errorText), timeout: timeout})
}
