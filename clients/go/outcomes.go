package rustqueue

import (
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
	logger *logger
	prefix string // goes in front of each error's text
}

func (j judge) outcomes(jobs []Job, err error) (outcomes []action) {
	// The error's methods are the application's code too, and those of a nil pointer often panic.
	defer func() {
		if value := recover(); value != nil {
			outcomes = repeat(j.failure(jobs, fmt.Errorf("the handler's %T panicked: %v", err, value)), len(jobs))
		}
	}()
	failures, partial := asBatchError(err)
	if err != nil && !partial {
		return repeat(j.failure(jobs, err), len(jobs))
	}
	if !namesOnly(failures, jobs) {
		// Finishing the batch could lose a job that the handler meant to fail.
		return repeat(j.failure(jobs, errors.New("a BatchError must have only IDs of the handler's jobs")), len(jobs))
	}
	outcomes = repeat(finish, len(jobs))
	for i, job := range jobs {
		if err := failures[job.ID]; err != nil {
			outcomes[i] = j.failure(jobs[i:i+1], err)
		}
	}
	return outcomes
}

// failure returns one outcome for all the jobs, so that they share a request.
func (j judge) failure(jobs []Job, err error) action {
	full := j.prefix + err.Error()
	text := strings.ToValidUTF8(full[:least(len(full), errorBytes)], "")
	mark := markOf(err)
	if retry, ok := mark.(*retryError); ok {
		return action{verb: "requeue", errorText: text, delay: retry.delay}
	}

	first := jobs[0]
	which := "job " + first.ID
	if len(jobs) > 1 {
		which = fmt.Sprintf("a batch of %d jobs", len(jobs))
	}
	// In a batch, we can't tell which job is the bad one. Each comes back alone, and then we can.
	if _, permanent := mark.(*permanentError); permanent && len(jobs) == 1 {
		j.logger.warn("%s of %q failed permanently: %s", which, first.Topic, full)
		return action{verb: "reject", errorText: text}
	}
	var crash *panicError
	if errors.As(err, &crash) {
		full += "\n" + string(crash.stack)
	}
	j.logger.warn("%s of %q failed on attempt %d: %s", which, first.Topic, first.Attempts, full)
	return action{verb: "requeue", errorText: text, delay: retryDelay(first.Attempts)}
}

// asBatchError doesn't use errors.As, because whatever wraps or joins a BatchError may be a failure of the other jobs.
func asBatchError(err error) (BatchError, bool) {
	if member := soleMember(err); member != nil && member.Error() == err.Error() {
		return asBatchError(member)
	}
	failures, ok := err.(BatchError)
	return failures, ok
}

// markOf returns the outermost Permanent or RetryAfter, or nil. One that is joined with another error doesn't count,
// because it says nothing about that error.
func markOf(err error) error {
	for err != nil {
		switch err.(type) {
		case *permanentError, *retryError:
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

func repeat(outcome action, count int) []action {
	outcomes := make([]action, count)
	for i := range outcomes {
		outcomes[i] = outcome
	}
	return outcomes
}
