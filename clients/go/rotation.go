package rustqueue

import "time"

const (
	idleWait     = time.Second // A receive is never interrupted, so an idle worker takes this long to stop.
	shortestSkip = 100 * time.Millisecond
	longestSkip  = time.Second
	fairRound    = 10
	widening     = 4 // A turn asks one Topic for each this many that the round has found empty.
)

// rotation decides which Topics to ask next.
//
// A round asks each Topic in order without waiting, and ends at the first that has jobs. If none has, it waits on the
// most urgent one. Every tenth round starts at one of the later Topics, so that none of them starves.
//
// An empty Topic takes the proxy 10 ms, so a long round asks more and more Topics at once. The empty ones are then skipped
// for as long as the round took, which leaves a busy Topic at least half of the time.
type rotation struct {
	topics    []string
	skipUntil map[string]time.Time
	rounds    int

	inRound        bool
	unasked, empty []string
	began          time.Time
}

func newRotation(topics []string) *rotation {
	return &rotation{topics: topics, skipUntil: map[string]time.Time{}}
}

// next returns up to most Topics, and how long to wait on them.
func (r *rotation) next(most int) (topics []string, wait time.Duration) {
	if !r.inRound {
		r.inRound, r.unasked, r.began = true, r.startRound(), time.Now()
	}
	if len(r.unasked) == 0 {
		r.endRound()
		return r.topics[:1], idleWait
	}
	width := max(1, min(len(r.empty)/widening, min(most, len(r.unasked))))
	topics, r.unasked = r.unasked[:width], r.unasked[width:]
	return topics, 0
}

// firstIsNext says whether the next round starts at the most urgent Topic.
func (r *rotation) firstIsNext() bool { return len(r.topics) == 1 || (r.rounds+1)%fairRound != 0 }

// nextAhead is a round of only the most urgent Topic. It doesn't wait, because new jobs should go to an idle worker.
func (r *rotation) nextAhead() (topics []string, wait time.Duration) {
	r.rounds++
	return r.topics[:1], 0
}

func (r *rotation) record(empty []string, hadJobs bool) {
	r.empty = append(r.empty, empty...)
	if !r.inRound {
		r.began = time.Now() // The wait was no part of a round.
	}
	if hadJobs || !r.inRound {
		r.endRound()
	}
}

func (r *rotation) startRound() (topics []string) {
	laterTopics := len(r.topics) - 1
	if laterTopics == 0 {
		return nil
	}
	r.rounds++
	first := 0
	if r.rounds%fairRound == 0 {
		first = 1 + r.rounds/fairRound%laterTopics
	}
	for i := range r.topics {
		if topic := r.topics[(first+i)%len(r.topics)]; time.Now().After(r.skipUntil[topic]) {
			topics = append(topics, topic)
		}
	}
	return topics
}

func (r *rotation) endRound() {
	until := time.Now().Add(min(max(time.Since(r.began), shortestSkip), longestSkip))
	for _, topic := range r.empty {
		r.skipUntil[topic] = until
	}
	r.inRound, r.empty = false, nil
}
