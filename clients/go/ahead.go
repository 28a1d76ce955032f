package rustqueue

import (
	"sync"
	"time"
)

const (
	horizon    = 10 * time.Millisecond
	patience   = 100 * time.Millisecond
	aheadBytes = 256 << 10
	smoothing  = 8  // The pace is a moving average over about this many calls.
	aheadPause = 50 // How many ordinary receives follow a setback. They should reach every Broker.
)

// arrival is the result of one receive.
type arrival struct {
	held   []heldJob
	supply supply
	ahead  bool // It asked for more than the free slots.
	at     time.Time
}

type waitingCall struct {
	group []heldJob
	due   time.Time // when it goes back, or zero if it never does
}

// ahead holds the jobs that wait for a slot, and decides when to receive more than the free slots can take.
//
// With quick handlers, a worker that asks only for its free slots spends its time on round trips. So while the Broker has
// a backlog and permits it, the worker also asks for the jobs that it expects to start within the horizon, and asks again
// when a quarter of them have started. They go back if one has waited for the patience, because another worker may be idle.
//
// It reads no clock. Only begin and end may be called by other goroutines.
type ahead struct {
	concurrency, size int
	waiting           []waitingCall
	moving            int // the slots that no slow call has blocked
	most              int // the jobs that the last response lets us ask for
	pause             int

	mu      sync.Mutex
	began   map[*heldJob]time.Time // of the running calls, by their first job
	pace    time.Duration          // how long a call takes
	endedAt time.Time
}

// newAhead counts handlers as slow until they prove otherwise.
func newAhead(concurrency, size int) *ahead {
	return &ahead{concurrency: concurrency, size: size, began: map[*heldJob]time.Time{}, pace: patience}
}

func (a *ahead) begin(call *heldJob, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.began[call] = now
}

func (a *ahead) end(call *heldJob, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pace += (now.Sub(a.began[call]) - a.pace) / smoothing
	a.endedAt = now
	delete(a.began, call)
}

// count returns how many jobs to ask for, or 0 if the worker should ask only for its free slots.
func (a *ahead) count(free int, now time.Time) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.pause > 0 || a.pace >= horizon || now.Sub(a.endedAt) > patience {
		return 0
	}
	calls := int(min(time.Duration(a.moving)*horizon/max(a.pace, time.Microsecond), time.Duration(a.most/a.size)))
	spare := a.spare(free)
	if count := min(spare+calls*a.size, batchLimit); count > spare && len(a.waiting) <= calls*3/4 {
		return count
	}
	return 0
}

// admit returns the jobs to keep, and those to give back at once.
func (a *ahead) admit(in arrival, free int) (kept, unwanted []heldJob) {
	a.pause = max(a.pause-1, 0)
	room := len(in.held)
	if in.supply.forbidsAhead {
		a.pause, room = aheadPause, a.spare(free)
	}
	largest := 1
	kept = make([]heldJob, 0, len(in.held))
	for _, one := range in.held {
		largest = max(largest, len(one.job.Body))
		retried := one.job.Attempts > 1
		if retried {
			a.pause = aheadPause
		}
		// A retried job may have few attempts left, so it mustn't wait beside one that could kill the process.
		if in.ahead && (retried || len(kept) == room) {
			unwanted = append(unwanted, one)
		} else {
			kept = append(kept, one)
		}
	}
	// The other half of the backlog is for other workers.
	if a.most = min(in.supply.backlog/2, aheadBytes/largest, batchLimit); a.most > 0 {
		a.moving = a.concurrency - a.blocked(in.at)
	}
	return kept, unwanted
}

func (a *ahead) add(groups [][]heldJob, in arrival) {
	var due time.Time
	if in.ahead {
		due = in.at.Add(patience)
	}
	for _, group := range groups {
		a.waiting = append(a.waiting, waitingCall{group, due})
	}
}

func (a *ahead) take() []heldJob {
	group := a.waiting[0].group
	a.waiting[0], a.waiting = waitingCall{}, a.waiting[1:] // An idle worker shouldn't keep the bodies alive.
	return group
}

// due returns when the waiting jobs go back, and whether they ever do.
func (a *ahead) due() (time.Time, bool) {
	if len(a.waiting) == 0 {
		return time.Time{}, false
	}
	return a.waiting[0].due, !a.waiting[0].due.IsZero()
}

// takeOverdue returns all waiting jobs once one is overdue, because those behind it would be soon.
func (a *ahead) takeOverdue(now time.Time) []heldJob {
	if due, _ := a.due(); !now.After(due) {
		return nil
	}
	return a.takeAhead()
}

// takeAhead returns the waiting jobs that were received ahead.
func (a *ahead) takeAhead() (held []heldJob) {
	if _, isAhead := a.due(); !isAhead {
		return nil
	}
	a.pause = aheadPause
	for len(a.waiting) > 0 {
		held = append(held, a.take()...)
	}
	return held
}

// spare returns how many more jobs could start at once.
func (a *ahead) spare(free int) int { return max(free-len(a.waiting), 0) * a.size }

func (a *ahead) blocked(now time.Time) (count int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, began := range a.began {
		if now.Sub(began) > horizon {
			count++
		}
	}
	return count
}
