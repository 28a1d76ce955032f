package rustqueue

import (
	"net/http"
	"sync"
	"time"
)

const (
	renewalTick      = 100 * time.Millisecond
	renewalRetry     = time.Second
	shortestTimeout  = time.Second
	longestTimeout   = 7 * time.Second
	reportPeriod     = 15 * time.Minute // how long an outcome is retried
	reportersPerLane = 8

	capAdvice = "For longer jobs, raise the Topic's max_lease_seconds or the Broker's queue.max_message_timeout_ms"
	ttlOrCap  = "Either the Topic's TTL ends then, or the longest lease does. " + capAdvice
)

// lane renews the leases of one Topic on one Broker, and reports their outcomes. Its goroutines exist only while they
// have work.
type lane struct {
	leases   *leases
	logger   *logger
	receipts *receipts

	mu        sync.Mutex
	held      map[*lease]struct{}
	running   map[string]*lease // those without an outcome, by their job's ID
	unsent    []*lease          // The oldest outcome comes first.
	renewing  bool
	reporters int
}

func newLane(leases *leases, topic string) *lane {
	return &lane{
		leases:   leases,
		logger:   leases.client.logger,
		receipts: &receipts{transport: leases.client.transport, logger: leases.client.logger, topic: topic, channel: leases.channel},
		held:     map[*lease]struct{}{},
		running:  map[string]*lease{},
	}
}

func (l *lane) hold(d delivery, ahead bool) *lease {
	now := time.Now()
	held := &lease{id: d.job.ID, receipt: d.receipt, length: d.lease, lane: l, renewAt: now.Add(d.lease / 3), endsAt: now.Add(d.lease)}
	held.retried, held.ahead = d.job.Attempts > 1, ahead
	l.mu.Lock()
	defer l.mu.Unlock()
	if older := l.running[held.id]; older != nil {
		l.noteLoss(older, result{Reason: "redelivered"})
	}
	l.held[held], l.running[held.id] = struct{}{}, held
	if !l.renewing {
		l.renewing = true
		l.leases.spawn(l.keepRenewing)
	}
	return held
}

// watch arranges for onLost to be called if the lease is lost. It returns false if the job mustn't start. One whose lease
// may be gone is given back, because another worker may have run it and its successors.
func (l *lane) watch(held *lease, onLost func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if held.doubted || time.Now().After(held.endsAt) {
		l.queueOutcome(held, giveBack)
		return false
	}
	held.onLost = onLost
	return !held.lost
}

// settle queues a job's outcome, and returns at once.
func (l *lane) settle(held *lease, outcome action) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queueOutcome(held, outcome)
}

func (l *lane) queueOutcome(held *lease, outcome action) {
	if held.lost {
		return
	}
	delete(l.running, held.id)
	held.settled, held.outcome, held.onLost = true, outcome, nil
	held.giveUpAt = time.Now().Add(reportPeriod)
	l.unsent = append(l.unsent, held)
	l.leases.unreported.Add(1)
	if held.retried {
		l.leases.unconfirmed.Store(held, nil)
	}
	if l.reporters == 0 {
		l.addReporter()
	}
}

func (l *lane) keepRenewing() {
	for sleep(l.leases.ctx, renewalTick) {
		due, more := l.takeDue()
		if !more {
			return
		}
		for len(due) > 0 {
			due = l.renew(due)
		}
	}
}

// takeDue returns the leases to renew now, and whether the lane still holds any.
func (l *lane) takeDue() (due []*lease, more bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	nextTick := time.Now().Add(renewalTick)
	for held := range l.held {
		if held.renewAt.Before(nextTick) {
			due = append(due, held)
		}
	}
	l.renewing = len(l.held) > 0
	return due, l.renewing
}

// renew sends one request, and returns the leases that need another.
func (l *lane) renew(due []*lease) []*lease {
	sentAt := time.Now()
	results := l.send(extend, due)
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(results) == 0 {
		// The handlers keep running, because a lease survives a planned restart of its Broker.
		for _, held := range due {
			held.renewAt, held.doubted = sentAt.Add(min(renewalRetry, held.length/3)), true
		}
		return nil
	}
	for i, result := range results {
		if result.Status == http.StatusGone {
			l.noteLoss(due[i], result)
		} else {
			l.noteExtension(due[i], sentAt, milliseconds(result.LeaseMs))
		}
	}
	return due[len(results):]
}

func (l *lane) noteExtension(held *lease, sentAt time.Time, remaining time.Duration) {
	held.renewAt, held.endsAt = sentAt.Add(min(held.length/3, remaining)), sentAt.Add(remaining)
	held.doubted = false
	if remaining < held.length/10*9 && !held.capped && !held.settled {
		held.capped = true
		l.logger.warn("the lease of job %s ends in %v and cannot be extended. %s", held.id, remaining, ttlOrCap)
	}
}

func (l *lane) noteLoss(held *lease, result result) {
	delete(l.held, held)
	if held.settled {
		return // Our own report may have ended the lease, and its response will tell.
	}
	if held.lost {
		return
	}
	held.lost = true
	delete(l.running, held.id)
	l.logger.warn("job %s lost its lease, so its handler is cancelled: %s", held.id, explain(result))
	if held.onLost != nil {
		held.onLost()
	}
}

func (l *lane) addReporter() {
	l.reporters++
	l.leases.spawn(l.keepReporting)
}

func (l *lane) keepReporting() {
	var backoff backoff
	for taken := l.takeUnsent(); len(taken) > 0; taken = l.takeUnsent() {
		results := l.send(taken[0].outcome, taken)
		if len(results) > 0 {
			backoff.reset()
		} else {
			l.confirmLeases()
			sleep(l.leases.ctx, backoff.next())
		}
		l.endReport(taken, results)
	}
}

// confirmLeases renews them at once. The Broker may have crashed, and a job that is waiting to start mustn't rely on its lease.
func (l *lane) confirmLeases() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, held := range l.running {
		if !held.doubted {
			held.renewAt, held.doubted = time.Now(), held.ahead
		}
	}
}

// takeUnsent takes as many leases with the oldest outcome as fit in a request. Returning none ends the reporter.
func (l *lane) takeUnsent() []*lease {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.unsent) == 0 || l.leases.ctx.Err() != nil {
		l.reporters--
		return nil
	}
	outcome := l.unsent[0].outcome
	var taken, left []*lease
	for _, held := range l.unsent {
		if len(taken) < batchLimit && held.outcome == outcome {
			taken = append(taken, held)
		} else {
			left = append(left, held)
		}
	}
	l.unsent = left
	if len(left) > 0 && l.reporters < reportersPerLane {
		l.addReporter()
	}
	return taken
}

func (l *lane) endReport(taken []*lease, results []result) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var again []*lease
	for i, held := range taken {
		switch {
		case i >= len(results) && time.Now().Before(held.giveUpAt):
			again = append(again, held)
			continue
		case i >= len(results):
			l.logger.warn("giving up on the %s of job %s after 15 minutes, so it may run again", held.outcome.verb, held.id)
		// "answered" means that an earlier try arrived, and only its response was lost.
		case results[i].Status == http.StatusGone && results[i].Reason != "answered":
			l.logger.warn("job %s lost its lease before its %s: %s", held.id, held.outcome.verb, explain(results[i]))
		}
		delete(l.held, held)
		if held.retried {
			l.leases.unconfirmed.Delete(held)
		}
	}
	l.unsent = append(again, l.unsent...)
	l.leases.noteReported(len(taken) - len(again))
}

// send returns no results if the request failed.
func (l *lane) send(a action, leases []*lease) []result {
	timeout := longestTimeout
	receipts := make([]string, len(leases))
	for i, held := range leases {
		receipts[i] = held.receipt
		timeout = min(timeout, held.length/3) // A request that hangs must leave time for another.
	}
	// But a TTL can leave a lease only milliseconds, and that must not fail the others in the request.
	results, err := l.receipts.send(l.leases.ctx, a, receipts, max(timeout, shortestTimeout))
	if err != nil && l.leases.ctx.Err() == nil {
		l.logger.retrying(a.verb, err)
	}
	return results
}

func explain(r result) string {
	switch r.Reason {
	case "expired":
		return "expired (it was not renewed in time, so the job may run again)"
	case "limit":
		return "limit (it reached the longest lease, so the job may run again). " + capAdvice
	case "removed":
		return "removed (the job was cancelled, its TTL has ended, or its Channel was emptied or rewound)"
	case "redelivered":
		return "redelivered (it has arrived again, for example after its Broker's crash)"
	default:
		return firstOf(r.Reason, "unknown") + " (the job may run again)"
	}
}
