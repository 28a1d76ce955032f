package rustqueue

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// With more unacknowledged outcomes than this and one for each slot, receiving pauses.
	outcomeBacklog = 1000
	flushPeriod    = 5 * time.Second
	alonePeriod    = 30 * time.Second // how long a job that should run alone waits for the running handlers
)

// WorkConfig describes a worker. Topics and Channel are required.
type WorkConfig struct {
	// Topics has the most urgent Topic first.
	Topics []string
	// Channel is read in each Topic. Workers with the same Channel share its jobs.
	Channel string
	// Concurrency is how many handlers run at once. It defaults to 8.
	Concurrency int
	// Timeout is when a handler's context ends. It defaults to ten minutes.
	Timeout time.Duration
	// Grace is how long running handlers get when the worker stops. It defaults to 20 seconds.
	Grace time.Duration
	// BatchSize is the most jobs in one call of a [BatchHandler]. It defaults to 100, which is also the limit.
	BatchSize int
	// OnError is called after every failed attempt, possibly by several goroutines at once.
	OnError func(job *Job, err error)
	// Backoff takes the number of the failed attempt and its error, and returns the delay until the next. By default, that
	// doubles from a second to ten minutes.
	Backoff func(attempts int, err error) time.Duration
	// Health is kept up to date by the worker.
	Health *Health
}

// Health lets a liveness probe ask about a worker. Pass a new one in its [WorkConfig].
type Health struct{ healthy atomic.Bool }

// Healthy is true while the worker runs, unless its slots are stuck. An outage of the queue doesn't change it, because a
// restart wouldn't help.
func (h *Health) Healthy() bool { return h.healthy.Load() }

// Work calls the handler for each job until ctx ends, and then returns nil. Use [os/signal.NotifyContext] to stop at
// SIGTERM.
//
// Handlers get the values of ctx, but keep running for the grace period after it ends. Those that need longer are
// cancelled, and their jobs go back to the queue without using an attempt. Reporting the last outcomes can take another
// five seconds.
//
// Work rides out outages. It returns an error only if the queue refuses it at startup, or with [ErrStuck].
func (c *Client) Work(ctx context.Context, config WorkConfig, handler Handler) error {
	if handler == nil {
		return errors.New("the handler must not be nil")
	}
	config.BatchSize = 1
	return c.WorkBatches(ctx, config, func(ctx context.Context, jobs []*Job) error { return handler(ctx, jobs[0]) })
}

// WorkBatches is like [Client.Work], but the handler gets up to BatchSize jobs at once. It never waits for a batch to
// fill. Jobs that have been delivered before arrive one at a time, so a bad job costs the rest of its batch only one
// attempt.
func (c *Client) WorkBatches(ctx context.Context, config WorkConfig, handler BatchHandler) error {
	if handler == nil {
		return errors.New("the handler must not be nil")
	}
	config = config.withDefaults()
	if err := config.check(); err != nil {
		return err
	}
	w := &worker{
		config:   config,
		handler:  handler,
		logger:   c.logger,
		receiver: newReceiver(c, config.Topics, config.Channel),
		intake:   intake{size: config.BatchSize},
		leases:   newLeases(c, config.Channel),
		ahead:    newAhead(config.Concurrency, config.BatchSize),
		freed:    make(chan struct{}, 1),
	}
	w.stopping, w.stop = context.WithCancel(ctx)
	w.stopNotice = w.stopping.Done()
	w.handlers, w.interrupt = context.WithCancel(context.WithoutCancel(ctx))
	return w.work()
}

func (c WorkConfig) withDefaults() WorkConfig {
	c.Topics = append([]string(nil), c.Topics...)
	c.Concurrency = firstOf(c.Concurrency, 8)
	c.Timeout = firstOf(c.Timeout, 10*time.Minute)
	c.Grace = firstOf(c.Grace, 20*time.Second)
	c.BatchSize = firstOf(c.BatchSize, batchLimit)
	c.Health = firstOf(c.Health, &Health{})
	return c
}

func (c WorkConfig) check() error {
	switch {
	case len(c.Topics) == 0 || c.Channel == "":
		return errors.New("a worker needs Topics and a Channel")
	case c.Concurrency < 0 || c.Timeout < 0 || c.Grace < 0:
		return errors.New("a worker's Concurrency, Timeout and Grace must not be negative")
	case c.Timeout < time.Millisecond || c.Grace < time.Millisecond:
		return fmt.Errorf("a worker's Timeout (%v) and Grace (%v) must be at least 1ms. Write 30 seconds as 30 * time.Second",
			c.Timeout, c.Grace)
	case c.BatchSize < 0 || c.BatchSize > batchLimit:
		return fmt.Errorf("BatchSize must be from 1 to %d, not %d", batchLimit, c.BatchSize)
	default:
		return nil
	}
}

// worker moves jobs from the receiver to free slots, and shuts down in order.
type worker struct {
	config   WorkConfig
	handler  BatchHandler
	logger   *logger
	receiver *receiver
	intake   intake
	leases   *leases
	ahead    *ahead
	arrivals chan arrival // is set while a receive ahead is open

	stopping   context.Context // ends when the worker should stop receiving
	stop       context.CancelFunc
	stopNotice <-chan struct{} // is that of stopping, and nil once a wait has noticed it
	handlers   context.Context // ends when the grace period is over
	interrupt  context.CancelFunc

	busy    atomic.Int64  // the slots with a running call
	freed   chan struct{} // yields after one has ended
	running sync.WaitGroup
	stuck   atomic.Int32

	failOnce sync.Once
	failure  error
}

func (w *worker) work() error {
	w.config.Health.healthy.Store(true)
	defer w.config.Health.healthy.Store(false)
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		w.keepReceiving()
		w.running.Wait()
	}()
	<-w.stopping.Done()
	waitFor(drained, w.config.Grace)

	w.interrupt()
	flush, cancel := context.WithTimeout(context.Background(), flushPeriod)
	defer cancel()
	if waitFor(drained, flushPeriod) {
		w.leases.waitForReports(flush, 0)
	}
	w.leases.cancel() // This also ends a receive that is still open.
	<-drained
	w.leases.close()
	return w.failure
}

func (w *worker) fail(err error) {
	w.failOnce.Do(func() { w.failure = err })
	w.config.Health.healthy.Store(false)
	w.stop()
}

func (w *worker) keepReceiving() {
	for w.stopping.Err() == nil || w.arrivals != nil || len(w.ahead.waiting) > 0 {
		w.receiveOrWait()
		w.startWaiting()
	}
}

func (w *worker) receiveOrWait() {
	backlog := outcomeBacklog + w.config.Concurrency*w.config.BatchSize
	mayAsk := w.arrivals == nil && w.stopping.Err() == nil
	free, waiting := w.free(), len(w.ahead.waiting) > 0
	count := 0
	if mayAsk {
		count = w.ahead.count(free, time.Now())
	}
	switch {
	case len(w.arrivals) > 0:
		w.keep(<-w.arrivals)
	case count > 0 && w.leases.unreported.Load() <= int64(backlog) && processGate.isOpen():
		// The waiting jobs can start or go back meanwhile.
		arrivals := make(chan arrival, 1)
		w.arrivals = arrivals
		go func() { arrivals <- w.receive(count, 0, true) }()
	case mayAsk && free > 0 && !waiting:
		if w.leases.waitForReports(w.stopping, backlog) && processGate.waitUntilOpen(w.stopping) && w.stopping.Err() == nil {
			free = w.free()
			w.keep(w.receive(w.intake.count(free), free, false))
		}
	case free == 0 || !waiting:
		w.wait()
	}
}

// wait returns when a slot may have become free, jobs have arrived or are overdue, or the worker has begun to stop.
func (w *worker) wait() {
	var overdue <-chan time.Time
	if due, ok := w.ahead.due(); ok {
		overdue = time.After(time.Until(due))
	}
	select {
	case in := <-w.arrivals:
		w.keep(in)
	case <-w.stopNotice:
		w.stopNotice = nil
	case <-w.freed:
	case <-overdue:
	}
}

func (w *worker) receive(count, free int, ahead bool) arrival {
	deliveries, supply, err := w.receiver.receive(w.leases.ctx, w.stopping, count, free, ahead)
	if err != nil {
		w.fail(err)
	}
	held := make([]heldJob, len(deliveries))
	for i, d := range deliveries {
		held[i] = heldJob{d.job, w.leases.hold(d, ahead), d.runAlone}
	}
	return arrival{held, supply, ahead, time.Now()}
}

// free counts the free slots. Nobody else takes slots, so a free one stays free.
func (w *worker) free() int { return w.config.Concurrency - int(w.busy.Load()) }

func (w *worker) keep(in arrival) {
	w.arrivals = nil
	free := w.free()
	held, unwanted := w.ahead.admit(in, free)
	groups, surplus := w.intake.split(held, free)
	giveBackAll(append(unwanted, surplus...))
	if len(groups) > 0 && groups[0][0].runAlone {
		w.runAlone(groups[0])
	} else {
		w.ahead.add(groups, in)
	}
}

func (w *worker) startWaiting() {
	free := min(w.free(), len(w.ahead.waiting))
	if free > 0 {
		due, _ := w.ahead.due()
		w.leases.confirmRetried(due)
	}
	giveBackAll(w.ahead.takeOverdue(time.Now()))
	for range min(free, len(w.ahead.waiting)) {
		w.start(w.ahead.take())
	}
	if w.stopping.Err() != nil {
		giveBackAll(w.ahead.takeAhead())
	}
}

func (w *worker) start(group []heldJob) {
	if !processGate.enter(false) {
		giveBackAll(group)
		return
	}
	w.busy.Add(1)
	w.ahead.begin(&group[0], time.Now())
	w.running.Go(func() {
		w.run(group)
		w.ahead.end(&group[0], time.Now())
		processGate.leave()
		w.busy.Add(-1)
		select {
		case w.freed <- struct{}{}:
		default:
		}
	})
}

// runAlone runs a job that may kill the process, and then no other job should lose an attempt.
func (w *worker) runAlone(group []heldJob) {
	if !processGate.close() {
		giveBackAll(group)
		return
	}
	defer processGate.open()
	emptying, cancel := context.WithTimeout(w.stopping, alonePeriod)
	defer cancel()
	processGate.waitUntilEmpty(emptying)
	confirming, cancel := context.WithTimeout(w.stopping, confirmPeriod)
	defer cancel()
	w.leases.waitForReports(confirming, 0)
	if w.stopping.Err() != nil {
		giveBackAll(group)
		return
	}
	processGate.enter(true)
	w.run(group)
	processGate.leave()
	w.leases.confirmRetried(time.Time{})
}

func giveBackAll(group []heldJob) {
	for _, one := range group {
		one.lease.lane.settle(one.lease, giveBack)
	}
}
