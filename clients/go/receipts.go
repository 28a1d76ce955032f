package rustqueue

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	batchLimit    = 100 // the most jobs in one response, and the most receipts in one request
	firewallLimit = 32  // This many receipts fit into the 2,048 bytes that common firewalls allow for a query.
)

// action is what to do with a lease. Leases with equal actions can share a request.
type action struct {
	verb         string
	errorText    string
	delay        time.Duration
	keepsAttempt bool
	pausesKey    bool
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
	logger         *logger
	topic, channel string
	hasFirewall    atomic.Bool
}

// send returns results for as many of the receipts as fit in one request, in order.
func (r *receipts) send(ctx context.Context, a action, receipts []string, timeout time.Duration) ([]result, error) {
	receipts = receipts[:min(len(receipts), batchLimit)]
	if r.hasFirewall.Load() {
		receipts = receipts[:min(len(receipts), firewallLimit)]
	}
	query := url.Values{"topic": {r.topic}, "channel": {r.channel}, "receipts": {strings.Join(receipts, ",")}}
	if a.keepsAttempt {
		query.Set("attempt", "false")
	}
	if a.pausesKey {
		query.Set("pause_key", "true")
	}
	setDelay(query, a.delay)
	reply, err := r.transport.send(ctx, request{path: "/v1/" + a.verb, query: query, body: []byte(a.errorText), timeout: timeout})
	if err != nil && len(receipts) > firewallLimit && isFirewall(requestError(err)) {
		r.hasFirewall.Store(true)
		return r.send(ctx, a, receipts, timeout)
	}
	if a.pausesKey && requestError(err).Status == http.StatusBadRequest { // An upgrade hasn't reached this Broker yet.
		a.pausesKey = false
		return r.send(ctx, a, receipts, timeout)
	}
	if err != nil {
		return nil, err
	}
	if shortenedMs := reply.header.Get("X-RustQueue-Defer-Shortened"); shortenedMs != "" {
		r.logger.warnRarely("shortened "+r.topic, "a retry delay in the Topic %s was shortened from %s ms to %s ms. %s",
			r.topic, query.Get("defer"), shortenedMs, delayAdvice)
	}
	var body struct{ Results []result }
	if err := reply.decode(&body); err != nil {
		return nil, r.transport.unexpected(err)
	}
	if len(body.Results) != len(receipts) {
		return nil, r.transport.unexpected(fmt.Errorf("it has %d of %d results", len(body.Results), len(receipts)))
	}
	return body.Results, nil
}

func isFirewall(refusal *Error) bool {
	switch refusal.Status {
	case http.StatusForbidden, http.StatusRequestURITooLong, http.StatusRequestHeaderFieldsTooLarge:
		return !strings.HasPrefix(refusal.Code, "E_")
	default:
		return false
	}
}
