package rustqueue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
)

// Topic has the calls of a [Client] for one kind of job. It ties the Topic's name to its payload, so that a producer and a
// worker can't disagree. [Client.Topic] makes one.
//
// The payload is sent as JSON. To check more than its fields' types, give it a method UnmarshalJSON.
type Topic[T any] struct {
	client *Client
	name   string
}

// TypedJob is what the handler of a [Topic] receives.
type TypedJob[T any] struct {
	Job
	// Data is the payload.
	Data T
}

// TypedMessage is a job for [Topic.PublishMessages].
type TypedMessage[T any] struct {
	// Data is its payload.
	Data T
	// Key, Traceparent and UniqueID are optional, as in [Message].
	Key, Traceparent, UniqueID string
}

// Topic returns a typed handle for one kind of job. It sends no request.
func (c *Client) Topic[T any](name string) *Topic[T] { return &Topic[T]{c, name} }

// Name returns the Topic's name.
func (t *Topic[T]) Name() string { return t.name }

// Decode returns the payload in a body, such as that of a [FailedJob]. Its error is [Permanent].
func (t *Topic[T]) Decode(body []byte) (data T, err error) {
	if err := json.Unmarshal(body, &data); err != nil {
		return data, Permanent(fmt.Errorf("the body is not a valid payload: %w", err))
	}
	return data, nil
}

// Publish is like [Client.Publish].
func (t *Topic[T]) Publish(ctx context.Context, data T, options ...PublishOption) (string, error) {
	return t.client.PublishJSON(ctx, t.name, data, options...)
}

// PublishMany is like [Client.PublishMany].
func (t *Topic[T]) PublishMany(ctx context.Context, items []T, options ...PublishOption) ([]string, error) {
	messages := make([]TypedMessage[T], len(items))
	for i, data := range items {
		messages[i].Data = data
	}
	return t.PublishMessages(ctx, messages, options...)
}

// PublishMessages is like [Client.PublishMessages].
func (t *Topic[T]) PublishMessages(ctx context.Context, messages []TypedMessage[T], options ...PublishOption) ([]string, error) {
	encoded := make([]Message, len(messages))
	for i, message := range messages {
		body, err := json.Marshal(message.Data)
		if err != nil {
			return nil, fmt.Errorf("cannot encode the job at index %d: %w", i, err)
		}
		encoded[i] = Message{Body: body, Key: message.Key, Traceparent: message.Traceparent, UniqueID: message.UniqueID}
	}
	return t.client.PublishMessages(ctx, t.name, encoded, options...)
}

// Work is like [Client.Work], but the configuration needs no Topics. A body that doesn't parse becomes a dead letter.
func (t *Topic[T]) Work(ctx context.Context, config WorkConfig, handler func(ctx context.Context, job *TypedJob[T]) error) error {
	if handler == nil {
		return errors.New("the handler must not be nil")
	}
	if len(config.Topics) > 0 {
		return fmt.Errorf("this worker reads %q, and takes no Topics", t.name)
	}
	config.Topics = []string{t.name}
	return t.client.Work(ctx, config, func(ctx context.Context, job *Job) error {
		data, err := t.Decode(job.Body)
		if err != nil {
			return err
		}
		return handler(ctx, &TypedJob[T]{*job, data})
	})
}

// Cancel is like [Client.Cancel].
func (t *Topic[T]) Cancel(ctx context.Context, id string, options ...CancelOption) (CancelResult, error) {
	return t.client.Cancel(ctx, t.name, id, options...)
}

// CancelUnique is like [Client.CancelUnique].
func (t *Topic[T]) CancelUnique(ctx context.Context, uniqueID string, options ...CancelOption) (CancelResult, error) {
	return t.client.CancelUnique(ctx, t.name, uniqueID, options...)
}

// Status is like [Client.Status].
func (t *Topic[T]) Status(ctx context.Context, id string, options ...CancelOption) (map[string]JobState, error) {
	return t.client.Status(ctx, t.name, id, options...)
}

// StatusUnique is like [Client.StatusUnique].
func (t *Topic[T]) StatusUnique(ctx context.Context, uniqueID string, options ...CancelOption) (map[string]JobState, error) {
	return t.client.StatusUnique(ctx, t.name, uniqueID, options...)
}

// Details is like [Client.Details].
func (t *Topic[T]) Details(ctx context.Context, channel, id string) (*JobDetails, error) {
	return t.client.Details(ctx, t.name, channel, id)
}

// DetailsUnique is like [Client.DetailsUnique].
func (t *Topic[T]) DetailsUnique(ctx context.Context, channel, uniqueID string) (*JobDetails, error) {
	return t.client.DetailsUnique(ctx, t.name, channel, uniqueID)
}

// Failed is like [Client.Failed]. Use [Topic.Decode] for a job's payload.
func (t *Topic[T]) Failed(ctx context.Context, channel string, options ...FailedOption) (FailedPage, error) {
	return t.client.Failed(ctx, t.name, channel, options...)
}

// Retry is like [Client.Retry].
func (t *Topic[T]) Retry[J Chosen](ctx context.Context, channel string, jobs []J, options ...FailedOption) (int, error) {
	return t.client.Retry(ctx, t.name, channel, jobs, options...)
}

// Discard is like [Client.Discard].
func (t *Topic[T]) Discard[J Chosen](ctx context.Context, channel string, jobs []J, options ...FailedOption) (int, error) {
	return t.client.Discard(ctx, t.name, channel, jobs, options...)
}
