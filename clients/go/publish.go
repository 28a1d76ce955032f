package rustqueue

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"time"
)

// With its framing, a request fits the default limit of nginx, and stays well below those of a Broker.
const (
	requestBytes   = 1 << 20
	requestJobs    = 10_000
	headerBytes    = 8
	attributeBytes = 128
)

// Message is a job for [Client.PublishMessages].
type Message struct {
	// Body is its content.
	Body []byte
	// Key is optional. See [Key].
	Key string
	// Traceparent is optional. See [Traceparent].
	Traceparent string
}

func (m *Message) isPlain() bool    { return m.Key == "" && m.Traceparent == "" }
func (m *Message) framedBytes() int { return 6 + len(m.Key) + len(m.Traceparent) + len(m.Body) }

// PublishOption is an option of [Client.Publish] and its variants.
type PublishOption struct {
	delay            time.Duration
	key, traceparent string
}

// Delay keeps the job from workers for that long. A negative delay means now, as for a job that is overdue.
func Delay(delay time.Duration) PublishOption { return PublishOption{delay: delay} }

// Key is what a Channel's max_running_per_key counts the job under, such as a customer's ID. An empty one means none.
func Key(key string) PublishOption { return PublishOption{key: key} }

// Traceparent is the W3C trace context to pass to the job's handler. An empty one means none, and the Broker drops
// an invalid one.
func Traceparent(traceparent string) PublishOption { return PublishOption{traceparent: traceparent} }

func merged(options []PublishOption) (all PublishOption) {
	for _, one := range options {
		all = PublishOption{firstOf(one.delay, all.delay), firstOf(one.key, all.key), firstOf(one.traceparent, all.traceparent)}
	}
	return all
}

// apply gives a message the attributes that it lacks. The Broker checks all but their length, which has to fit a byte.
func (o PublishOption) apply(m Message) (*Message, error) {
	m.Key, m.Traceparent = firstOf(m.Key, o.key), firstOf(m.Traceparent, o.traceparent)
	if len(m.Key) > attributeBytes {
		return nil, fmt.Errorf("a key must have 1 to %d bytes", attributeBytes)
	}
	m.Traceparent = m.Traceparent[:min(len(m.Traceparent), attributeBytes)] // A trace context never costs a job.
	return &m, nil
}

// Publish stores a job, and returns its ID once it's on disk. Concurrent calls share their requests.
func (c *Client) Publish(ctx context.Context, topic string, body []byte, options ...PublishOption) (string, error) {
	all := merged(options)
	job, err := all.apply(Message{Body: body})
	if err != nil {
		return "", err
	}
	call := &pending{topic: topic, request: func() request { return publishRequest(topic, []*Message{job}, all.delay) }}
	if all.delay <= 0 { // One delay applies to a whole request, so a delayed job goes alone.
		call.job, call.keys = job, keysOf([]*Message{job})
	}
	first, err := c.store(ctx, call)
	if err != nil {
		return "", err
	}
	return formatID(first), nil
}

// PublishJSON is like [Client.Publish], but encodes the value as JSON.
func (c *Client) PublishJSON(ctx context.Context, topic string, value any, options ...PublishOption) (string, error) {
	body, err := json.Marshal(value)
	if err != nil {
		return "", fmt.Errorf("cannot encode the job: %w", err)
	}
	return c.Publish(ctx, topic, body, options...)
}

// PublishMany stores many jobs in order, and returns their IDs. The options apply to all of them.
//
// A large input takes several requests. If one fails, the IDs are those of the jobs that were already stored.
func (c *Client) PublishMany(ctx context.Context, topic string, bodies [][]byte, options ...PublishOption) ([]string, error) {
	messages := make([]Message, len(bodies))
	for i, body := range bodies {
		messages[i].Body = body
	}
	return c.PublishMessages(ctx, topic, messages, options...)
}

// PublishMessages is like [Client.PublishMany], but each job can have a key and a trace context of its own.
func (c *Client) PublishMessages(ctx context.Context, topic string, messages []Message, options ...PublishOption) ([]string, error) {
	all := merged(options)
	ids := make([]string, 0, len(messages))
	jobs := make([]*Message, len(messages))
	for i, message := range messages {
		var err error
		if jobs[i], err = all.apply(message); err != nil {
			return ids, err
		}
	}
	keys := keysOf(jobs)
	for len(jobs) > 0 {
		var room room
		for room.jobs < len(jobs) && room.takes(jobs[room.jobs]) {
		}
		chunk := jobs[:room.jobs]
		call := &pending{topic: topic, request: func() request { return publishRequest(topic, chunk, all.delay) }}
		if len(ids) == 0 && all.delay <= 0 { // A later publish of these keys mustn't get between the requests.
			call.keys, call.keepsKeys = keys, true
			defer c.sender.freeKeys(call)
		}
		first, err := c.store(ctx, call)
		if err != nil {
			return ids, err
		}
		for i := range chunk {
			ids = append(ids, formatID(first+uint64(i)))
		}
		jobs = jobs[len(chunk):]
	}
	return ids, nil
}

func keysOf(jobs []*Message) (keys []string) {
	for _, job := range jobs {
		if job.Key != "" {
			keys = append(keys, job.Key)
		}
	}
	return keys
}

// store returns the ID of the call's first job. The response names the request's first, and the others count up from it.
func (c *Client) store(ctx context.Context, call *pending) (uint64, error) {
	if err := c.sender.send(ctx, call); err != nil {
		return 0, err
	}
	first, err := strconv.ParseUint(call.reply.header.Get("X-Rustqueue-Message-Id"), 16, 64)
	if err != nil {
		return 0, c.transport.unexpected(fmt.Errorf("it has no message ID: %w", err))
	}
	return first + uint64(call.index), nil
}

func formatID(id uint64) string { return fmt.Sprintf("%016x", id) }

// setDelay rounds up, so that no job runs early.
func setDelay(query url.Values, delay time.Duration) {
	if delay > 0 {
		query.Set("defer", strconv.FormatInt((delay-1).Milliseconds()+1, 10))
	}
}

// room counts what a request holds.
type room struct{ jobs, bytes int }

// takes adds the job if it fits, which the first one always does.
func (r *room) takes(job *Message) bool {
	if r.jobs == requestJobs || (r.jobs > 0 && headerBytes+r.bytes+job.framedBytes() > requestBytes) {
		return false
	}
	r.jobs++
	r.bytes += job.framedBytes()
	return true
}

// publishRequest copies the bodies, because a caller whose context has ended may reuse its own.
// A key goes into the body even for a single job, because URLs end up in logs.
func publishRequest(topic string, jobs []*Message, delay time.Duration) request {
	query := url.Values{"topic": {topic}}
	setDelay(query, delay)
	if len(jobs) == 1 && jobs[0].isPlain() {
		return request{path: "/pub", query: query, body: bytes.Clone(jobs[0].Body)}
	}
	query.Set("binary", "attributes")
	size := headerBytes
	for _, job := range jobs {
		size += job.framedBytes()
	}
	out := binary.BigEndian.AppendUint32(make([]byte, 4, size), uint32(len(jobs)))
	for _, job := range jobs {
		out = binary.BigEndian.AppendUint32(out, uint32(job.framedBytes()-4))
		out = append(append(out, byte(len(job.Key))), job.Key...)
		out = append(append(out, byte(len(job.Traceparent))), job.Traceparent...)
		out = append(out, job.Body...)
	}
	return request{path: "/mpub", query: query, body: out}
}
