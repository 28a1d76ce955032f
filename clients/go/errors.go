package rustqueue

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// ErrStuck means that a worker gave up because as many handlers as its Concurrency ignore their timeout. Let the
// process exit, because only a restart gets rid of their goroutines.
var ErrStuck = errors.New("handlers are stuck after their timeout, so this process needs a restart")

// Error describes a failed request.
type Error struct {
	// Status is the HTTP status, or 0 if there was no response.
	Status int
	// Code is the server's error code, such as "E_UNAUTHORIZED", if there is one.
	Code string
	// Retryable says whether the same request may succeed later.
	Retryable bool

	message string
	cause   error
}

// Error says what failed, and what to check.
func (e *Error) Error() string { return e.message }

// Unwrap returns the network's or the context's error, if that was the cause.
func (e *Error) Unwrap() error { return e.cause }

// BatchError is how a [BatchHandler] fails only some of its jobs. It maps their IDs to their errors, and the other jobs
// are done. Return it as it is: wrapped, or joined with another error, it fails the whole batch.
type BatchError map[string]error

// Error says how many jobs failed.
func (e BatchError) Error() string { return fmt.Sprintf("%d jobs of the batch failed", len(e)) }

// Permanent marks a handler's error as one that retrying won't fix. The job becomes a dead letter with the error's
// text. You can wrap the result, but joined with another error it counts as an ordinary one. Permanent(nil) is nil.
func Permanent(err error) error {
	if err == nil {
		return nil
	}
	return &permanentError{err}
}

// RetryAfter lets a handler choose the delay before the job's next attempt. It counts as a failed attempt, even if err
// is nil. Like [Permanent], it can be wrapped, but not joined with another error.
func RetryAfter(delay time.Duration, err error, options ...DelayOption) error {
	if err == nil {
		err = fmt.Errorf("the handler asked for a retry after %v", delay)
	}
	return &retryError{err, requeueAfter(delay, options)}
}

// Snooze lets a handler postpone its job. It's not a failure, so it uses no attempt. Like [Permanent], it can be wrapped,
// but not joined with another error.
func Snooze(delay time.Duration, options ...DelayOption) error {
	return &snoozeError{requeueAfter(delay, options)}
}

// DelayOption is an option of [RetryAfter] and [Snooze].
type DelayOption struct{ pausesKey bool }

// PauseKey makes the other jobs of the job's key wait as long, as after a 429. The Channel needs a limit for each key.
func PauseKey() DelayOption { return DelayOption{pausesKey: true} }

func requeueAfter(delay time.Duration, options []DelayOption) action {
	return action{verb: "requeue", delay: delay, pausesKey: delay > 0 && slices.Contains(options, PauseKey())}
}

type snoozeError struct{ requeue action }

func (e *snoozeError) Error() string {
	return fmt.Sprint("the handler postponed the job by ", e.requeue.delay)
}

type permanentError struct{ error }

func (e *permanentError) Unwrap() error { return e.error }

type retryError struct {
	error
	requeue action
}

func (e *retryError) Unwrap() error { return e.error }

// requestError returns the details of a failed request. For any other error, they are all zero.
func requestError(err error) *Error {
	details := &Error{}
	errors.As(err, &details)
	return details
}
