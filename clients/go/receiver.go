package rustqueue

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	shortestSilence = 10 * time.Second
	longestSilence  = time.Minute
)

type delivery struct {
	job     Job
	receipt string
	lease   time.Duration
}

// receiver asks the queue for jobs, one request at a time.
type receiver struct {
	transport     *transport
	logger        *logger
	channel       string
	rotation      *rotation
	backoff       backoff
	silence       time.Duration
	workingTopics map[string]bool
}

func newReceiver(client *Client, topics []string, channel string) *receiver {
	return &receiver{
		transport:     client.transport,
		logger:        client.logger,
		channel:       channel,
		rotation:      newRotation(topics),
		silence:       shortestSilence,
		workingTopics: map[string]bool{},
	}
}

// receive returns up to count jobs, or none after a failure and a pause. If a Topic is refused before it has ever
// worked, the worker is probably misconfigured, so that returns an error.
//
// stopping cuts the pause short, but only ctx ends the request, whose jobs may already be on their way.
func (r *receiver) receive(ctx, stopping context.Context, count int) ([]delivery, error) {
	turn := r.rotation.next()
	deliveries, err := r.ask(ctx, turn, count)
	switch {
	case ctx.Err() != nil:
		return nil, nil
	case err == nil:
		r.workingTopics[turn.topic] = true
		r.silence = shortestSilence
		r.backoff.reset()
	case !requestError(err).Retryable && !r.workingTopics[turn.topic]:
		return nil, err
	default:
		if errors.Is(err, errSilence) {
			r.silence = least(2*r.silence, longestSilence)
		}
		r.logger.retrying("receive "+turn.topic, err)
		sleep(stopping, r.backoff.next())
	}
	r.rotation.record(turn.topic, len(deliveries) > 0)
	return deliveries, nil
}

func (r *receiver) ask(ctx context.Context, turn turn, count int) ([]delivery, error) {
	wait := strconv.FormatInt(turn.wait.Milliseconds(), 10)
	query := url.Values{"topic": {turn.topic}, "channel": {r.channel}, "wait": {wait}, "max": {strconv.Itoa(count)}}
	reply, err := r.transport.post(ctx, request{path: "/v1/receive", query: query, timeout: turn.wait + r.silence})
	if err != nil {
		return nil, err
	}
	if reply.header.Get("X-RustQueue-No-Topic") != "" {
		r.logger.warnRarely(turn.topic, "the Topic %q does not exist yet. Check its name, or publish to it", turn.topic)
	}
	deliveries, err := decodeDeliveries(turn.topic, reply)
	if err != nil {
		return nil, r.transport.unexpected(err)
	}
	return deliveries, nil
}

func decodeDeliveries(topic string, reply *response) ([]delivery, error) {
	switch {
	case reply.status == http.StatusNoContent:
		return nil, nil
	case strings.HasPrefix(reply.header.Get("Content-Type"), "application/json"):
		return decodeBatch(topic, reply.body)
	default:
		return decodeSingle(topic, reply)
	}
}

func decodeBatch(topic string, body []byte) ([]delivery, error) {
	var batch struct {
		Messages []struct {
			ID       string `json:"id"`
			Receipt  string `json:"receipt"`
			Attempts int    `json:"attempts"`
			LeaseMs  int    `json:"lease_ms"`
			Text     string `json:"body"`
			Bytes    []byte `json:"body_base64"`
		} `json:"messages"`
	}
	if err := json.Unmarshal(body, &batch); err != nil {
		return nil, err
	}
	if batch.Messages == nil {
		return nil, errors.New("it has no messages")
	}
	deliveries := make([]delivery, len(batch.Messages))
	for i, message := range batch.Messages {
		job := Job{ID: message.ID, Topic: topic, Body: append(message.Bytes, message.Text...), Attempts: message.Attempts}
		deliveries[i] = delivery{job, message.Receipt, milliseconds(message.LeaseMs)}
	}
	return deliveries, nil
}

// decodeSingle decodes a job that is too large for a batch, and so arrives alone.
func decodeSingle(topic string, reply *response) ([]delivery, error) {
	attempts, attemptsErr := strconv.Atoi(reply.header.Get("X-RustQueue-Attempts"))
	leaseMs, leaseErr := strconv.Atoi(reply.header.Get("X-RustQueue-Lease"))
	if attemptsErr != nil || leaseErr != nil {
		return nil, errors.New("it lacks the headers of a message")
	}
	job := Job{ID: reply.header.Get("X-RustQueue-Message-Id"), Topic: topic, Body: reply.body, Attempts: attempts}
	return []delivery{{job, reply.header.Get("X-RustQueue-Receipt"), milliseconds(leaseMs)}}, nil
}

func milliseconds(count int) time.Duration { return time.Duration(count) * time.Millisecond }
