package rustqueue

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	shortestSilence = 10 * time.Second
	longestSilence  = time.Minute
	largeAtOnce     = 3 // A large job arrives alone, so this many receives run at once while more of them wait.
)

type delivery struct {
	job      Job
	receipt  string
	lease    time.Duration
	runAlone bool
}

// supply is what a response of the most urgent Topic says about receiving ahead.
type supply struct {
	forbidsAhead bool
	backlog      int // the jobs that still wait there, or 0 if the next receive mustn't be ahead
}

type answer struct {
	topic      string
	deliveries []delivery
	supply     supply
	isLarge    bool
	err        error
}

// receiver asks the queue for jobs.
type receiver struct {
	transport     *transport
	logger        *logger
	channel       string
	rotation      *rotation
	backoff       backoff
	silence       time.Duration
	workingTopics map[string]bool
	largeBacklog  int // that of the most urgent Topic, if its last job was large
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

// receive returns up to count jobs of at most free Topics, or none after a failure and a pause. If a Topic is refused
// before it has ever worked, the worker is probably misconfigured, so that returns an error.
//
// stopping cuts the pause short, but only ctx ends the requests, whose jobs may already be on their way.
func (r *receiver) receive(ctx, stopping context.Context, count, free int, ahead bool) (deliveries []delivery, left supply, _ error) {
	var topics []string
	var wait time.Duration
	if ahead {
		topics, wait = r.rotation.nextAhead()
	} else {
		topics, wait = r.rotation.next(min(count, free))
	}
	asked := topics
	if width := min(count, free, r.largeBacklog, largeAtOnce); width > 1 && slices.Equal(topics, r.rotation.topics[:1]) {
		asked, wait = slices.Repeat(topics, width), 0
	}
	r.largeBacklog = 0
	answers := r.askAll(ctx, asked, wait, count/len(asked))
	if ctx.Err() != nil {
		return nil, supply{}, nil
	}
	empty := slices.Clone(topics)
	var failed []answer
	for _, one := range answers {
		if one.err != nil {
			failed = append(failed, one)
		} else {
			r.workingTopics[one.topic] = true
		}
		if one.topic == r.rotation.topics[0] {
			if left = one.supply; one.isLarge {
				r.largeBacklog = left.backlog
			}
		}
		if deliveries = append(deliveries, one.deliveries...); len(one.deliveries) > 0 {
			empty = slices.DeleteFunc(empty, func(topic string) bool { return topic == one.topic })
		}
	}
	if len(deliveries) > 0 || len(failed) == 0 {
		r.silence = shortestSilence
		r.backoff.reset()
	} else if err := r.pauseAfter(stopping, failed); err != nil {
		return nil, supply{}, err
	}
	r.rotation.record(empty, len(deliveries) > 0)
	if !r.rotation.firstIsNext() {
		left.backlog = 0
	}
	return deliveries, left, nil
}

func (r *receiver) pauseAfter(stopping context.Context, failed []answer) error {
	longer := min(2*r.silence, longestSilence)
	for _, one := range failed {
		if !requestError(one.err).Retryable && !r.workingTopics[one.topic] {
			return one.err
		}
		if errors.Is(one.err, errSilence) {
			r.silence = longer
		}
		r.logger.retrying("receive "+one.topic, one.err)
	}
	sleep(stopping, r.backoff.next())
	return nil
}

func (r *receiver) askAll(ctx context.Context, topics []string, wait time.Duration, count int) []answer {
	answers := make([]answer, len(topics))
	var asking sync.WaitGroup
	asking.Add(len(topics))
	ask := func(i int) {
		defer asking.Done()
		answers[i] = r.ask(ctx, topics[i], wait, count)
	}
	for i := 1; i < len(topics); i++ {
		go ask(i)
	}
	ask(0)
	asking.Wait()
	return answers
}

func (r *receiver) ask(ctx context.Context, topic string, wait time.Duration, count int) answer {
	waitMs := strconv.FormatInt(wait.Milliseconds(), 10)
	query := url.Values{"topic": {topic}, "channel": {r.channel}, "wait": {waitMs}, "max": {strconv.Itoa(count)}}
	reply, err := r.transport.send(ctx, request{path: "/v1/receive", query: query, timeout: wait + r.silence})
	if err != nil {
		return answer{topic: topic, err: err}
	}
	if reply.header.Get("X-RustQueue-No-Topic") != "" {
		r.logger.warnRarely(topic, "the Topic %q does not exist yet. Check its name, or publish to it", topic)
	}
	deliveries, err := decodeDeliveries(topic, reply)
	if err != nil {
		return answer{topic: topic, err: r.transport.unexpected(err)}
	}
	return answer{topic: topic, deliveries: deliveries, supply: decodeSupply(reply), isLarge: len(deliveries) > 0 && !isBatch(reply)}
}

func decodeSupply(reply *response) supply {
	if reply.header.Get("X-RustQueue-Receive-Ahead") == "" {
		return supply{forbidsAhead: reply.status != http.StatusNoContent}
	}
	backlog, _ := strconv.Atoi(reply.header.Get("X-RustQueue-Waiting"))
	return supply{backlog: backlog}
}

func isBatch(reply *response) bool {
	return strings.HasPrefix(reply.header.Get("Content-Type"), "application/json")
}

func decodeDeliveries(topic string, reply *response) ([]delivery, error) {
	switch {
	case reply.status == http.StatusNoContent:
		return nil, nil
	case isBatch(reply):
		return decodeBatch(topic, reply)
	default:
		return decodeSingle(topic, reply)
	}
}

func decodeBatch(topic string, reply *response) ([]delivery, error) {
	var batch struct {
		Messages []struct {
			ID          string `json:"id"`
			Receipt     string `json:"receipt"`
			Attempts    int    `json:"attempts"`
			LeaseMs     int    `json:"lease_ms"`
			TimestampMs int64  `json:"timestamp_ms"`
			Key         string `json:"key"`
			Traceparent string `json:"traceparent"`
			LastAttempt bool   `json:"last_attempt"`
			RunAlone    bool   `json:"run_alone"`
			Text        string `json:"body"`
			Bytes       []byte `json:"body_base64"`
		} `json:"messages"`
	}
	if err := reply.decode(&batch); err != nil {
		return nil, err
	}
	if batch.Messages == nil {
		return nil, errors.New("it has no messages")
	}
	deliveries := make([]delivery, len(batch.Messages))
	for i, message := range batch.Messages {
		job := Job{
			ID:          message.ID,
			Topic:       topic,
			Body:        append(message.Bytes, message.Text...),
			Attempts:    message.Attempts,
			LastAttempt: message.LastAttempt,
			Key:         message.Key,
			Traceparent: message.Traceparent,
			PublishedAt: time.UnixMilli(message.TimestampMs),
		}
		deliveries[i] = delivery{job, message.Receipt, milliseconds(message.LeaseMs), message.RunAlone}
	}
	return deliveries, nil
}

// decodeSingle decodes a job that is too large for a batch, and so arrives alone.
func decodeSingle(topic string, reply *response) ([]delivery, error) {
	header := func(name string) string { return reply.header.Get("X-RustQueue-" + name) }
	attempts, attemptsErr := strconv.Atoi(header("Attempts"))
	leaseMs, leaseErr := strconv.Atoi(header("Lease"))
	timestampNs, timestampErr := strconv.ParseInt(header("Timestamp"), 10, 64)
	key, keyErr := url.PathUnescape(header("Key"))
	if attemptsErr != nil || leaseErr != nil || timestampErr != nil || keyErr != nil {
		return nil, errors.New("it lacks the headers of a message")
	}
	job := Job{
		ID:          header("Message-Id"),
		Topic:       topic,
		Body:        reply.body,
		Attempts:    attempts,
		LastAttempt: header("Last-Attempt") != "",
		Key:         key,
		Traceparent: header("Traceparent"),
		PublishedAt: time.Unix(0, timestampNs),
	}
	return []delivery{{job, header("Receipt"), milliseconds(leaseMs), header("Run-Alone") != ""}}, nil
}

func milliseconds(count int) time.Duration { return time.Duration(count) * time.Millisecond }
