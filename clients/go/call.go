package rustqueue

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	stuckPeriod   = 10 * time.Second // how long a handler may ignore its timeout
	cleanupPeriod = time.Second      // how long an interrupted handler gets to clean up
)

// heldJob is a job whose lease is being renewed.
type heldJob struct {
	job      Job
	lease    *lease
	runAlone bool
}

// call is one call of the handler.
type call struct {
	jobs   []Job
	leases []*lease
	live   atomic.Int32 // the leases that are not lost
	ended  chan struct{}
	err    error // the handler's result, once ended is closed
}

// newCall leaves out the jobs whose leases are already lost, and calls cancel once all the others are.
func newCall(group []heldJob, cancel context.CancelFunc) *call {
	c := &call{ended: make(chan struct{})}
	c.live.Store(int32(len(group)))
	onLost := func() {
		if c.live.Add(-1) == 0 {
			cancel()
		}
	}
	for _, held := range group {
		if !held.lease.lane.watch(held.lease, onLost) {
			onLost()
			continue
		}
		c.jobs = append(c.jobs, held.job)
		c.leases = append(c.leases, held.lease)
	}
	return c
}

// invoke needs a goroutine of its own, because the handler may hang or call runtime.Goexit.
func (c *call) invoke(ctx context.Context, handler BatchHandler) {
	defer close(c.ended)
	defer func() {
		if value := recover(); value != nil {
			c.err = &panicError{value, debug.Stack()}
		}
	}()
	jobs := make([]*Job, len(c.jobs))
	for i, job := range c.jobs {
		jobs[i] = &job
	}
	c.err = errors.New("the handler's goroutine exited without returning")
	c.err = handler(ctx, jobs)
}

func (c *call) settle(outcomes []outcome) {
	for i, held := range c.leases {
		held.lane.settle(held, outcomes[i].action)
	}
}

func (c *call) giveBack() { c.settle(repeat(outcome{action: giveBack}, len(c.leases))) }

type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Error() string { return fmt.Sprint("panic: ", e.value) }

// run calls the handler and settles its jobs. It returns in bounded time, even if the handler never does.
func (w *worker) run(group []heldJob) {
	deadline := time.Now().Add(w.config.Timeout)
	ctx, cancel := context.WithDeadline(w.handlers, deadline)
	defer cancel()
	c := newCall(group, cancel)
	if w.handlers.Err() != nil || len(c.jobs) == 0 {
		c.giveBack()
		return
	}
	go c.invoke(ctx, w.handler)

	stuck := time.NewTimer(time.Until(deadline.Add(stuckPeriod)))
	defer stuck.Stop()
	var err error
	select {
	case <-c.ended:
		err = c.err
	case <-stuck.C:
		err = errors.New("the handler is stuck, and ignores its cancellation")
		w.noteStuck(c.ended)
	case <-w.handlers.Done():
	}

	if w.handlers.Err() != nil {
		for _, job := range c.jobs {
			w.logger.warn("shutting down, so giving back job %s", job.ID)
		}
		c.giveBack()
		waitFor(c.ended, cleanupPeriod)
	} else if c.live.Load() > 0 {
		judge := judge{logger: w.logger, backoff: w.config.Backoff}
		if !time.Now().Before(deadline) {
			judge.overran = w.config.Timeout
		}
		outcomes := judge.outcomes(c.jobs, err)
		c.settle(outcomes)
		w.reportFailures(c.jobs, outcomes)
	}
}

// reportFailures waits only briefly for the hook, so that one that hangs costs no slot.
func (w *worker) reportFailures(jobs []Job, outcomes []outcome) {
	if w.config.OnError == nil {
		return
	}
	report := func(job Job, err error) {
		defer func() {
			if value := recover(); value != nil {
				w.logger.error(&job, "OnError failed for job %s: %v", job.ID, value)
			}
		}()
		w.config.OnError(&job, err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i, outcome := range outcomes {
			if outcome.err != nil {
				report(jobs[i], outcome.err)
			}
		}
	}()
	waitFor(done, cleanupPeriod)
}

// noteStuck counts a handler as stuck until it ends.
func (w *worker) noteStuck(ended <-chan struct{}) {
	if count := w.stuck.Add(1); int(count) >= w.config.Concurrency {
		w.fail(fmt.Errorf("%d %w", count, ErrStuck))
	}
	go func() {
		<-ended
		w.stuck.Add(-1)
	}()
}
