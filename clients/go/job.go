package rustqueue

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
)

// Job is one delivery of a message. To call a handler in a unit test, make your own.
type Job struct {
	// ID is what the publish returned. A redriven job has a new one.
	ID string
	// Topic is where the job came from.
	Topic string
	// Body has the bytes that were published.
	Body []byte
	// Attempts is 1 for the first delivery.
	Attempts int
	// LastAttempt says whether a failure makes the job a dead letter.
	LastAttempt bool
	// Key is what it was published with, or empty.
	Key string
	// Traceparent is the W3C trace context that it was published with, or empty.
	Traceparent string
	// PublishedAt is when the Broker stored it.
	PublishedAt time.Time
}

// JSON decodes the body into v. Its error is [Permanent], because no retry would change the body.
func (j *Job) JSON(v any) error {
	if err := json.Unmarshal(j.Body, v); err != nil {
		return Permanent(fmt.Errorf("the body is not JSON of the expected form: %w", err))
	}
	return nil
}

// A Handler does one job, which is done when it returns nil. After an error or a panic, the job is retried with a
// growing delay, unless the error is [Permanent], [RetryAfter] or [Snooze].
//
// The context ends when the handler should stop, because it has timed out, its lease is lost, or the worker's grace
// period is over. The job then counts as unfinished, even if the handler returns nil.
type Handler func(ctx context.Context, job *Job) error

// A BatchHandler does several jobs at once. A [BatchError] fails the jobs that it names, and any other error fails them
// all.
type BatchHandler func(ctx context.Context, jobs []*Job) error
