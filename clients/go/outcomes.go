package rustqueue

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

const (
	longestDelay = 10 * time.Minute
	errorBytes   = 1000 // A dead letter keeps less, and the log has the whole error.
)

// judge turns what a handler returned into an outcome for each of its jobs.
type judge struct {
	logger  *logger
	backoff func(attempts int, err error) time.Duration
	overran time.Duration // the timeout, if the handler has reached it
}

type outcome struct {
	action action
	err    error // is set if the attempt has failed
}

func (j judge) outcomes(jobs []Job, err error) (outcomes []outcome) {
	// The error's methods are the application's code too, and those of a nil pointer often panic.
	defer func() {
		if value := recover(); value != nil {
			outcomes = repeat(j.failure(jobs, fmt.Errorf("the handler's %T panicked: %v", err, value)), len(jobs))
		}
	}()
	failures, partial := asBatchError(err)
	switch {
	case err != nil && !partial:
		return repeat(j.failure(jobs, err), len(jobs))
	case j.overran > 0:
		// A handler that obeys its cancellation returns without having done its work.
		return repeat(j.failure(jobs, fmt.Errorf("the handler returned too late: %w", context.DeadlineExceeded)), len(jobs))
	case !namesOnly(failures, jobs):
		// Finishing the batch could lose a job that the handler meant to fail.
		return repeat(j.failure(jobs, errors.New("a BatchError must have only IDs of the handler's jobs")), len(jobs))
	}
	outcomes = repeat(outcome{action: finish}, len(jobs))
	for i, job := range jobs {
		if err := failures[job.ID]; err != nil {
			outcomes[i] = j.failure(jobs[i:i+1], err)
		}
	}
	return outcomes
}

// failure returns one outcome for all the jobs, so that they share a request.
func (j judge) failure(jobs []Job, err error) outcome {
	mark := markOf(err)
	if snooze, ok := mark.(*snoozeError); ok && j.overran == 0 {
		a := snooze.requeue
		a.keepsAttempt = true
		return outcome{action: a}
	}
	text := err.Error()
	if j.overran > 0 {
		text = fmt.Sprintf("timed out after %g s: %s", j.overran.Seconds(), text)
	}
	a := action{verb: "requeue", errorText: strings.ToValidUTF8(text[:min(len(text), errorBytes)], "")}
	retry, chosen := mark.(*retryError)
	_, permanent := mark.(*permanentError)
	switch {
	case chosen:
		a.delay, a.pausesKey = retry.requeue.delay, retry.requeue.pausesKey
	case permanent && len(jobs) == 1:
		a.verb = "reject"
	default: // In a batch, we can't tell which job is the permanently bad one. Each comes back alone, and then we can.
		a.delay = j.delay(&jobs[0], err)
	}

	if crash, ok := errors.AsType[*panicError](err); ok {
		text += "\n" + string(crash.stack)
	}
	if a.verb == "reject" || jobs[0].LastAttempt {
		for i := range jobs {
			j.logger.error(&jobs[i], "job %s of %q failed permanently on attempt %d: %s", jobs[i].ID, jobs[i].Topic, jobs[i].Attempts, text)
		}
	} else {
		which := "job " + jobs[0].ID
		if len(jobs) > 1 {
			which = fmt.Sprintf("a batch of %d jobs", len(jobs))
		}
		j.logger.warn("%s of %q failed on attempt %d: %s", which, jobs[0].Topic, jobs[0].Attempts, text)
	}
	return outcome{a, err}
}

func (j judge) delay(job *Job, err error) (delay time.Duration) {
	if j.backoff == nil {
		return retryDelay(job.Attempts)
	}
	defer func() {
		if value := recover(); value != nil {
			j.logger.error(job, "Backoff failed for job %s, so it gets the default delay: %v", job.ID, value)
			delay = retryDelay(job.Attempts)
		}
	}()
	return max(j.backoff(job.Attempts, err), 0)
}

// asBatchError doesn't use errors.As, because whatever wraps or joins a BatchError may be a failure of the other jobs.
func asBatchError(err error) (BatchError, bool) {
	if member := soleMember(err); member != nil && member.Error() == err.Error() {
		return asBatchError(member)
	}
	failures, ok := err.(BatchError)
	return failures, ok
}

// markOf returns the outermost Permanent, RetryAfter or Snooze, or nil. One that is joined with another error doesn't count,
// because it says nothing about that error.
func markOf(err error) error {
	for err != nil {
		switch err.(type) {
		case *permanentError, *retryError, *snoozeError:
			return err
		}
		if member := soleMember(err); member != nil {
			err = member
		} else {
			err = errors.Unwrap(err)
		}
	}
	return nil
}

// soleMember returns x for errors.Join(x, nil), and nil for anything but a join of one error.
func soleMember(err error) error {
	if join, ok := err.(interface{ Unwrap() []error }); ok && len(join.Unwrap()) == 1 {
		return join.Unwrap()[0]
	}
	return nil
}

func retryDelay(attempts int) time.Duration {
	seconds := math.Min(math.Exp2(float64(attempts-1)), longestDelay.Seconds())
	return jitter(time.Duration(seconds*float64(time.Second)), 0.8, 1.2)
}

func namesOnly(failures BatchError, jobs []Job) bool {
	named := 0
	for _, job := range jobs {
		if _, ok := failures[job.ID]; ok {
			named++
		}
	}
	return named >= len(failures)
}

func repeat(one outcome, count int) []outcome {
	outcomes := make([]outcome, count)
	for i := range outcomes {
		outcomes[i] = one
	}
	return outcomes
}
