package rustqueue

import "time"

const (
	idleWait    = time.Second            // A receive is never interrupted, so an idle worker takes this long to stop.
	emptyPeriod = 100 * time.Millisecond // A Topic that was just empty is skipped for this long.
	fairRound   = 10
)

// rotation decides which Topic to ask next.
//
// A round asks each Topic in order without waiting, and ends at the first that has jobs. If none has, it waits on the
// most urgent one. Every tenth round starts at one of the later Topics, so that none of them starves.
type rotation struct {
	topics    []string
	skipUntil map[string]time.Time
	rounds    int
	turns     []turn // what remains of the current round
}

type turn struct {
	topic string
	wait  time.Duration
}

func newRotation(topics []string) *rotation {
	return &rotation{topics: topics, skipUntil: map[string]time.Time{}}
}

func (r *rotation) next() turn {
	if len(r.turns) == 0 {
		r.turns = append(r.startRound(), turn{r.topics[0], idleWait})
	}
	next := r.turns[0]
	r.turns = r.turns[1:]
	return next
}

func (r *rotation) record(topic string, hadJobs bool) {
	if hadJobs {
		r.turns = nil
	} else {
		r.skipUntil[topic] = time.Now().Add(emptyPeriod)
	}
}

func (r *rotation) startRound() []turn {
	laterTopics := len(r.topics) - 1
	if laterTopics == 0 {
		return nil
	}
	r.rounds++
	first := 0
	if r.rounds%fairRound == 0 {
		first = 1 + r.rounds/fairRound%laterTopics
	}
	var turns []turn
	for i := range r.topics {
		if topic := r.topics[(first+i)%len(r.topics)]; time.Now().After(r.skipUntil[topic]) {
			turns = append(turns, turn{topic: topic})
		}
	}
	return turns
}
