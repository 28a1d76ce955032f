package rustqueue

import (
	"container/list"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// retryPeriod outlasts the minute for which the proxy may wait for a Broker.
	retryPeriod = 70 * time.Second
	// A new Topic has no Channel until a worker's receive reaches its Broker, so E_UNROUTED is retried for this long.
	unroutedPeriod = 5 * time.Second

	openPeriod   = 100 * time.Millisecond // An older request no longer makes publishes wait.
	mostYields   = 4
	mostRequests = 32 // This bounds the memory of a line.
	// With this many requests in all lines together, each line still gets its own few. So stuck Topics can't starve another.
	crowdedRequests = 256
	ownRequests     = 2
)

// sender sends a client's requests and retries them. Publishes that would have to wait anyway share a request.
//
// Each Topic has a line for plain jobs, one for those whose order matters, one for those with unique IDs, one for those with
// only a trace context, and one for calls that go alone. A lone caller sends its own request. Others wait in their line, and a
// goroutine sends as many of them as fit. A key is in one open request at most, so its jobs are stored in the order of their
// calls. A replacement claims its unique ID in the same way.
//
// Once a try may have stored its jobs, all later ones repeat it exactly, so that the Topic's home can recognise them.
type sender struct {
	transport *transport
	logger    *logger
	callers   atomic.Int64

	mu      sync.Mutex // guards the lines, their flights and their calls
	lines   map[lineKey]*line
	flights int // of all lines
}

// pending is one caller's wait for a response. With a job, it's a publish that may share a request instead of making its own.
type pending struct {
	topic     string
	request   func() request
	job       *Message
	keys      []string
	keepsKeys bool // They stay claimed after its response, until freeKeys.

	hasFlown bool
	deadline time.Time
	line     *line
	place    *list.Element // while it waits in its line
	flight   *flight       // while it's part of one
	done     chan struct{}

	reply *response
	index int // of its job in the request
	err   error
}

// flight is a request with all its tries.
type flight struct {
	calls   []*pending // Those that are still part of it point back to it.
	waiting int
	keys    []string // It frees them when it ends.
	began   time.Time
	abort   context.CancelFunc

	request request
	members []*pending // the calls that the request was made for
	inDoubt int        // See [request].
}

type lineKey struct{ topic, kind string }

type line struct {
	lineKey
	allFlights   *int // the sender's
	waiting      list.List
	waitingBytes int
	flights      []*flight       // The oldest comes first.
	claimed      map[string]bool // the keys that are on their way
	timer        *time.Timer
	gathering    bool
	err          *Error // that of the latest try
}

func (l *line) first() *pending { return l.waiting.Front().Value.(*pending) }

func (l *line) holdsBack(call *pending) bool {
	return slices.ContainsFunc(call.keys, func(key string) bool { return l.claimed[key] })
}

func (l *line) free(keys []string) {
	for _, key := range keys {
		delete(l.claimed, key)
	}
}

// pause returns how long a request that begins with this call has to wait, unless another one ends. Two can be open, but the
// second mustn't be much smaller than the first, because each costs an fsync.
func (l *line) pause(first *pending) time.Duration {
	open := len(l.flights)
	switch {
	case open >= mostRequests || l.holdsBack(first):
		return retryPeriod
	case open >= ownRequests && *l.allFlights >= crowdedRequests:
		return openPeriod
	case open == 0 || first.job == nil || l.waitingBytes >= requestBytes:
		return 0
	case len(l.flights[open-1].calls) > l.waiting.Len()+1:
		return time.Until(l.flights[open-1].began.Add(openPeriod))
	case open == 1:
		return 0
	default:
		return time.Until(l.flights[open-2].began.Add(openPeriod))
	}
}

func (l *line) add(call *pending) {
	call.place = l.waiting.PushBack(call)
	if call.job != nil {
		l.waitingBytes += call.job.framedBytes()
	}
}

func (l *line) remove(call *pending) {
	l.waiting.Remove(call.place)
	call.place = nil
	if call.job != nil {
		l.waitingBytes -= call.job.framedBytes()
	}
}

func (l *line) take() (calls []*pending) {
	var room room
	for l.waiting.Len() > 0 {
		call := l.first()
		if l.holdsBack(call) || (call.job == nil && len(calls) > 0) || (call.job != nil && !room.takes(call.job)) {
			break
		}
		l.remove(call)
		if calls = append(calls, call); call.job == nil {
			break
		}
	}
	return calls
}

func (l *line) open(parent context.Context, calls []*pending) (context.Context, *flight) {
	ctx, abort := context.WithCancel(parent)
	f := &flight{calls: calls, waiting: len(calls), began: time.Now(), abort: abort}
	for _, call := range calls {
		call.flight, call.hasFlown = f, true
		for _, key := range call.keys {
			l.claimed[key] = true
		}
		if !call.keepsKeys {
			f.keys = append(f.keys, call.keys...)
		}
	}
	l.flights = append(l.flights, f)
	*l.allFlights++
	return ctx, f
}

func newSender(transport *transport, logger *logger) *sender {
	return &sender{transport: transport, logger: logger, lines: map[lineKey]*line{}}
}

// send fills in the call's reply, unless it returns an error.
func (s *sender) send(ctx context.Context, call *pending) error {
	call.deadline, call.done = time.Now().Add(retryPeriod), make(chan struct{})
	isAlone := s.callers.Add(1) == 1
	defer s.callers.Add(-1)
	hasEnded := ctx.Err() != nil
	if hasEnded {
		call.keys = nil // It sends nothing, and mustn't free the keys of another request.
	}
	s.mu.Lock()
	l := s.enter(call)
	if hasEnded || (isAlone && l.waiting.Len() == 0 && l.pause(call) <= 0) {
		own, f := l.open(ctx, []*pending{call})
		s.mu.Unlock()
		s.fly(own, l, f)
		return s.leave(ctx, call)
	}
	l.add(call)
	s.tend(l)
	s.mu.Unlock()

	timer := time.NewTimer(retryPeriod)
	defer timer.Stop()
	select {
	case <-call.done:
		return call.err
	case <-ctx.Done():
	case <-timer.C:
	}
	return s.leave(ctx, call)
}

func (s *sender) freeKeys(call *pending) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if call.hasFlown && len(call.keys) > 0 {
		call.line.free(call.keys)
		s.tend(call.line)
	}
}

func (s *sender) enter(call *pending) *line {
	key := lineKey{call.topic, "attributes"}
	switch {
	case len(call.keys) > 0:
		key.kind = "keyed"
	case call.job == nil:
		key.kind = "alone"
	case call.job.isPlain():
		key.kind = "plain"
	case call.job.hasUniqueID():
		key.kind = "unique"
	}
	if call.line = s.lines[key]; call.line == nil {
		call.line = &line{lineKey: key, allFlights: &s.flights, claimed: map[string]bool{}}
		s.lines[key] = call.line
	}
	return call.line
}

// leave returns the call's result. A caller that has none yet is left out of all further tries, unless they must repeat one.
func (s *sender) leave(ctx context.Context, call *pending) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case call.place != nil:
		call.line.remove(call)
		s.tend(call.line)
	case call.flight != nil:
		if call.flight.waiting--; call.flight.waiting == 0 {
			call.flight.abort() // The proxy would otherwise store the jobs once a Broker is back.
		}
		call.flight = nil
	default:
		return call.err
	}
	message := fmt.Sprintf("the Topic %q got no response from %s in time. %s", call.topic, s.transport.url, timeoutAdvice)
	failure := *firstOf(call.line.err, &Error{Retryable: true, message: message})
	failure.cause = firstError(ctx.Err(), failure.cause)
	return &failure
}

func (s *sender) tend(l *line) {
	switch {
	case l.gathering:
	case l.waiting.Len() == 0:
		if len(l.flights) == 0 && len(l.claimed) == 0 {
			delete(s.lines, l.lineKey)
		}
	case l.pause(l.first()) <= 0:
		l.gathering = true
		go s.gather(l)
	case l.timer == nil:
		l.timer = time.AfterFunc(min(l.pause(l.first()), openPeriod), func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			if l.timer = nil; l.waiting.Len() > 0 {
				s.tend(l)
			}
		})
	}
}

// gather sends the line's next request. It first yields to the callers that a response has just woken, since many of them
// are about to publish again.
func (s *sender) gather(l *line) {
	s.mu.Lock()
	for yields, seen := 0, 0; yields < mostYields && l.kind != "alone" && seen < l.waiting.Len(); yields++ {
		seen = l.waiting.Len()
		s.mu.Unlock()
		runtime.Gosched()
		s.mu.Lock()
	}
	l.gathering = false
	if calls := l.take(); len(calls) > 0 {
		ctx, f := l.open(context.Background(), calls)
		defer s.fly(ctx, l, f)
	}
	s.tend(l)
	s.mu.Unlock()
}

func (s *sender) fly(ctx context.Context, l *line, f *flight) {
	defer f.abort()
	var backoff backoff
	for again := true; again; {
		pause := backoff.next()
		again = s.try(ctx, l, f, pause) && sleep(ctx, pause)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, each := range l.flights {
		if each == f {
			l.flights = append(l.flights[:i], l.flights[i+1:]...)
			break
		}
	}
	s.flights--
	l.free(f.keys)
	s.tend(l)
}

// try returns whether some callers still wait for another one after the pause.
func (s *sender) try(ctx context.Context, l *line, f *flight, pause time.Duration) bool {
	if ctx.Err() != nil {
		return false
	}
	calls, r := s.build(l, f)
	if len(calls) == 0 {
		return false
	}
	reply, err := s.transport.send(ctx, r)
	if err != nil && ctx.Err() != nil {
		return false
	}
	failure := requestError(err)
	unrouted := failure.Code == "E_UNROUTED" && time.Since(f.began) < unroutedPeriod
	retries := failure.Retryable || unrouted

	s.mu.Lock()
	cause := err
	if retries && failure.Status == 0 && l.err != nil {
		cause = l.err // The deadline cuts the last try short, so the one before it knows the cause.
	}
	if l.err = nil; retries {
		l.err = failure
	}
	for i, call := range slices.Backward(calls) {
		if call.flight != f || (retries && time.Until(call.deadline) > pause) {
			continue
		}
		call.flight = nil
		f.waiting--
		if len(calls) > 1 && failure.Status != 0 && !retries { // The refusal may be the fault of one job.
			call.job = nil
			s.enter(call).add(call)
			call.line.waiting.MoveToFront(call.place) // The calls that wait may have the same keys.
			s.tend(call.line)
			continue
		}
		call.reply, call.index, call.err = reply, i, cause
		close(call.done)
	}
	again := f.waiting > 0
	s.mu.Unlock()
	if again && !unrouted {
		s.logger.retrying(l.kind, err)
	}
	return again
}

// build returns the next try's request and the calls that it's for, or none if nobody waits for it any more.
func (s *sender) build(l *line, f *flight) ([]*pending, request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.waiting == 0 {
		return nil, request{}
	}
	if f.members == nil || (f.waiting < len(f.members) && f.inDoubt == 0) {
		f.members = slices.DeleteFunc(slices.Clone(f.calls), func(call *pending) bool { return call.flight != f })
		f.request = requestFor(l.topic, f.members)
		f.request.inDoubt = &f.inDoubt
	}
	f.request.timeout = time.Until(f.members[len(f.members)-1].deadline)
	return f.members, f.request
}

func requestFor(topic string, calls []*pending) request {
	if len(calls) == 1 {
		return calls[0].request()
	}
	jobs := make([]*Message, len(calls))
	for i, call := range calls {
		jobs[i] = call.job
	}
	r := publishRequest(topic, jobs, PublishOption{})
	r.shared = true
	return r
}

func firstError(a, b error) error {
	if a != nil {
		return a
	}
	return b
}
