package rustqueue

// What every retry loop needs: growing pauses, and warnings that don't flood the log.

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"sync"
	"time"
)

const (
	firstPause      = 100 * time.Millisecond
	longestPause    = 5 * time.Second
	warningInterval = time.Minute
)

// backoff yields pauses that double. They are jittered, so that workers don't all come back at once after an outage.
type backoff struct{ ceiling time.Duration }

func (b *backoff) next() time.Duration {
	b.ceiling = min(firstOf(2*b.ceiling, firstPause), longestPause)
	return jitter(b.ceiling, 0.5, 1)
}

func (b *backoff) reset() { b.ceiling = 0 }

// jitter multiplies a duration by a random factor between low and high.
func jitter(d time.Duration, low, high float64) time.Duration {
	return time.Duration(float64(d) * (low + (high-low)*rand.Float64()))
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	return !waitFor(ctx.Done(), d)
}

// waitFor returns whether the channel yields in time.
func waitFor(done <-chan struct{}, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

type logger struct {
	out        *log.Logger
	mu         sync.Mutex
	quietUntil map[string]time.Time
}

func newLogger(out *log.Logger) *logger {
	return &logger{out: out, quietUntil: map[string]time.Time{}}
}

func (l *logger) warn(format string, args ...any) {
	l.out.Print("rustqueue: ", fmt.Sprintf(format, args...))
}

// error marks its line and gives it fields, because the package log has no levels.
func (l *logger) error(job *Job, format string, args ...any) {
	l.warn("level=ERROR job_id=%s job_topic=%s job_attempt=%d %s", job.ID, job.Topic, job.Attempts, fmt.Sprintf(format, args...))
}

// warnRarely logs each kind of warning at most once a minute.
func (l *logger) warnRarely(kind, format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); now.After(l.quietUntil[kind]) {
		l.quietUntil[kind] = now.Add(warningInterval)
		l.warn(format, args...)
	}
}

func (l *logger) retrying(action string, err error) {
	l.warnRarely(fmt.Sprint(action, " ", requestError(err).Status), "%v (retrying)", err)
}
