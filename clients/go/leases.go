package rustqueue

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const confirmPeriod = 5 * time.Second

// lease is our hold on one job. Its lane's mutex guards the fields that change.
type lease struct {
	id, receipt string
	retried     bool // The job has been delivered before.
	ahead       bool // It was received before it had a slot.
	length      time.Duration
	lane        *lane

	renewAt  time.Time
	endsAt   time.Time // unless a renewal arrives
	capped   bool
	doubted  bool // It may be gone, until a renewal succeeds.
	lost     bool
	onLost   func()
	settled  bool
	outcome  action
	giveUpAt time.Time
}

// leases renews each job's lease until the Broker has acknowledged the job's outcome.
//
// Every Topic on every Broker has a lane with goroutines of its own, so a silent Broker doesn't delay the others.
type leases struct {
	client  *Client
	channel string
	ctx     context.Context // ends all requests
	cancel  context.CancelFunc
	lanes   map[laneKey]*lane // Only the open receive uses this.

	goroutines sync.WaitGroup
	unreported atomic.Int64
	progress   chan struct{} // yields after outcomes were acknowledged

	unconfirmed sync.Map // Its keys are the leases of the retried jobs among the unreported.
}

type laneKey struct{ topic, broker string }

func newLeases(client *Client, channel string) *leases {
	ctx, cancel := context.WithCancel(context.Background())
	return &leases{
		client:   client,
		channel:  channel,
		ctx:      ctx,
		cancel:   cancel,
		lanes:    map[laneKey]*lane{},
		progress: make(chan struct{}, 1),
	}
}

// hold starts renewing a job's lease.
func (l *leases) hold(d delivery, ahead bool) *lease {
	key := laneKey{d.job.Topic, d.job.ID[:min(len(d.job.ID), 4)]} // An ID starts with the number of its Broker.
	if l.lanes[key] == nil {
		l.lanes[key] = newLane(l, key.topic)
	}
	return l.lanes[key].hold(d, ahead)
}

// waitForReports returns true once at most backlog outcomes are unacknowledged, or false if the context ends first.
func (l *leases) waitForReports(ctx context.Context, backlog int) bool {
	return l.waitUntil(ctx, func() bool { return l.unreported.Load() <= int64(backlog) })
}

// confirmRetried waits until the outcomes of retried jobs are acknowledged, so that a crash can't cost them another
// attempt. An outcome gets only one full wait, so a silent Broker can't stall the worker. A limit that isn't zero cuts the
// wait short.
func (l *leases) confirmRetried(limit time.Time) {
	deadline := limit
	if limit.IsZero() {
		deadline = time.Now().Add(confirmPeriod)
	}
	l.unconfirmed.Range(func(held, _ any) bool {
		ctx, cancel := context.WithDeadline(l.ctx, deadline)
		defer cancel()
		l.waitUntil(ctx, func() bool {
			_, waiting := l.unconfirmed.Load(held)
			return !waiting
		})
		if limit.IsZero() {
			l.unconfirmed.Delete(held)
		}
		return true
	})
}

// waitUntil checks a condition whenever outcomes were acknowledged, and returns false if the context ends first. Only
// one goroutine may wait at a time.
func (l *leases) waitUntil(ctx context.Context, holds func() bool) bool {
	for !holds() {
		select {
		case <-l.progress:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (l *leases) noteReported(count int) {
	l.unreported.Add(-int64(count))
	select {
	case l.progress <- struct{}{}:
	default:
	}
}

func (l *leases) spawn(loop func()) {
	l.goroutines.Go(func() {
		loop()
	})
}

// close abandons whatever is still unacknowledged. Nothing may be held or settled afterwards.
func (l *leases) close() {
	l.cancel()
	l.goroutines.Wait()
	if count := l.unreported.Load(); count > 0 {
		l.client.logger.warn("stopping with %d unreported outcomes, so those jobs may run again", count)
	}
}
