package rustqueue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Message is a job for [Client.PublishMessages].
type Message struct {
	// Body is its content.
	Body []byte
	// Key is optional. See [Key].
	Key string
	// Traceparent is optional. See [Traceparent].
	Traceparent string
	// UniqueID is optional. See [UniqueID].
	UniqueID string
}

// PublishOption is an option of [Client.Publish] and its variants.
type PublishOption struct {
	delay                      time.Duration
	key, traceparent, uniqueID string
	replaces                   bool
	onDuplicate                *func(id string, index int) // A pointer keeps options comparable.
}

// Delay keeps the job from workers for that long. A negative delay means now, as for a job that is overdue.
func Delay(delay time.Duration) PublishOption { return PublishOption{delay: delay} }

// Key is what a Channel's max_running_per_key counts the job under, such as a customer's ID. An empty one means none.
func Key(key string) PublishOption { return PublishOption{key: key} }

// Traceparent is the W3C trace context to pass to the job's handler. An empty one means none, and the Broker drops
// an invalid one.
func Traceparent(traceparent string) PublishOption { return PublishOption{traceparent: traceparent} }

// UniqueID is your own name for the job. It's taken until the job is finished, and for at least the Topic's
// unique_seconds. Meanwhile, a publish with that name stores nothing, and returns the first job's ID. An empty one means
// none. In a batch, set [Message.UniqueID] instead.
func UniqueID(uniqueID string) PublishOption { return PublishOption{uniqueID: uniqueID} }

// Replace stores the job even if its [UniqueID] is taken, and cancels the job that had it. A batch can't use it.
func Replace() PublishOption { return PublishOption{replaces: true} }

// OnDuplicate calls the function before the publish returns, for each job whose [UniqueID] was already taken. The index is
// the job's position in its batch, or 0.
func OnDuplicate(report func(id string, index int)) PublishOption {
	if report == nil {
		return PublishOption{}
	}
	return PublishOption{onDuplicate: &report}
}

func merged(options []PublishOption) (all PublishOption) {
	for _, one := range options {
		all = PublishOption{
			delay:       firstOf(one.delay, all.delay),
			key:         firstOf(one.key, all.key),
			traceparent: firstOf(one.traceparent, all.traceparent),
			uniqueID:    firstOf(one.uniqueID, all.uniqueID),
			replaces:    one.replaces || all.replaces,
			onDuplicate: firstOf(one.onDuplicate, all.onDuplicate),
		}
	}
	return all
}

// apply gives a message the attributes that it lacks. The Broker checks all but their length, which has to fit a byte.
func (o PublishOption) apply(m Message) (*Message, error) {
	m.Key, m.Traceparent = firstOf(m.Key, o.key), firstOf(m.Traceparent, o.traceparent)
	if len(m.Key) > attributeBytes {
		return nil, fmt.Errorf("a key must have 1 to %d bytes", attributeBytes)
	}
	if len(m.UniqueID) > attributeBytes {
		return nil, errUniqueIDLength
	}
	m.Traceparent = m.Traceparent[:min(len(m.Traceparent), attributeBytes)] // A trace context never costs a job.
	return &m, nil
}

var errUniqueIDLength = fmt.Errorf("a unique ID must have 1 to %d bytes", attributeBytes)

// report returns the ID of the job that is at this index of the caller's input.
func (o PublishOption) report(job storedJob, index int) string {
	if job.isDuplicate && o.onDuplicate != nil {
		(*o.onDuplicate)(job.id, index)
	}
	return job.id
}

// Publish stores a job, and returns its ID once it's on disk. Concurrent calls share their requests.
func (c *Client) Publish(ctx context.Context, topic string, body []byte, options ...PublishOption) (string, error) {
	all := merged(options)
	job, err := all.apply(Message{Body: body, UniqueID: all.uniqueID})
	if err != nil {
		return "", err
	}
	if all.replaces && job.UniqueID == "" {
		return "", errors.New("Replace needs a UniqueID")
	}
	call := &pending{topic: topic, request: func() request { return publishRequest(topic, []*Message{job}, all) }}
	if all.delay <= 0 { // A delayed job joins its key's order only when it's due.
		call.keys = keysOf([]*Message{job})
	}
	if all.replaces {
		call.keys = append(call.keys, "\x00"+job.UniqueID) // No valid key begins like that.
	} else if all.delay <= 0 { // A delay or a replacement applies to a whole request, so such a job goes alone.
		call.job = job
	}
	if err := c.sender.send(ctx, call); err != nil {
		return "", err
	}
	return all.report(call.reply.stored.job(call.index), 0), nil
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

// PublishMessages is like [Client.PublishMany], but each job can have a key, a trace context and a unique ID of its own.
func (c *Client) PublishMessages(ctx context.Context, topic string, messages []Message, options ...PublishOption) ([]string, error) {
	all := merged(options)
	ids := make([]string, 0, len(messages))
	if all.uniqueID != "" || all.replaces {
		return ids, errors.New("UniqueID and Replace take a single job. In a batch, set each Message's UniqueID")
	}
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
		call := &pending{topic: topic, request: func() request { return publishRequest(topic, chunk, all) }}
		if len(ids) == 0 && all.delay <= 0 { // A later publish of these keys mustn't get between the requests.
			call.keys, call.keepsKeys = keys, true
			defer c.sender.freeKeys(call)
		}
		if err := c.sender.send(ctx, call); err != nil {
			return ids, err
		}
		for i := range chunk {
			ids = append(ids, all.report(call.reply.stored.job(i), len(ids)))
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
