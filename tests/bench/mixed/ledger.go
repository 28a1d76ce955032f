package main

import (
	"fmt"
	"sort"
	"sync"
	"time"
)

// Servers keep the end of a delay in whole milliseconds.
const delayRounding = 2 * time.Millisecond

// The state of one message in one Channel.
type delivery struct {
	seen      int
	notBefore time.Time // the end of its DPUB or REQ delay; zero without one
}

// The ledger verifies that every Channel gets every message exactly once, or twice when it requeued it, and none before its delay is over.
type ledger struct {
	messages []message
	start    time.Time
	warmUp   time.Duration // latencies of messages before it do not count
	delay    time.Duration
	complete chan struct{} // closed when nothing is missing

	lock       sync.Mutex
	deliveries [][channels]delivery
	missing    int
	ack        []time.Duration // from the scheduled publish to its OK
	latency    []time.Duration // from the scheduled publish to the handler, of messages without a delay
	lateness   []time.Duration // from the end of a delay to the handler
}

func newLedger(messages []message, warmUp, delay time.Duration) *ledger {
	return &ledger{messages: messages, warmUp: warmUp, delay: delay, complete: make(chan struct{}),
		deliveries: make([][channels]delivery, len(messages)), missing: len(messages) * (channels + 1)}
}

func (l *ledger) begin() time.Time {
	l.lock.Lock()
	defer l.lock.Unlock()
	l.start = time.Now()
	return l.start
}

// deferring is called before the DPUB is sent.
func (l *ledger) deferring(serial int) {
	l.lock.Lock()
	defer l.lock.Unlock()
	for c := range l.deliveries[serial] {
		l.deliveries[serial][c].notBefore = time.Now().Add(l.delay)
	}
}

func (l *ledger) acknowledged(serial int, now time.Time) {
	l.lock.Lock()
	defer l.lock.Unlock()
	if at := l.messages[serial].at; at >= l.warmUp {
		l.ack = append(l.ack, now.Sub(l.start)-at)
	}
	l.countDown()
}

// delivered says whether the handler has to requeue the message.
func (l *ledger) delivered(serial, channel int, now time.Time) (requeue bool, err error) {
	l.lock.Lock()
	defer l.lock.Unlock()
	m, d := &l.messages[serial], &l.deliveries[serial][channel]
	d.seen++
	if d.seen > 2 || (d.seen == 2 && !m.requeued[channel]) {
		return false, fmt.Errorf("%s/%s delivered message %d again after its FIN", topicName(m.topic), channelName(channel), serial)
	}
	if early := d.notBefore.Sub(now); early > delayRounding {
		return false, fmt.Errorf("%s/%s delivered message %d %v before its delay was over", topicName(m.topic), channelName(channel), serial, early)
	}
	if m.at >= l.warmUp && !isStalled(m.topic, channel) {
		if d.notBefore.IsZero() {
			l.latency = append(l.latency, now.Sub(l.start)-m.at)
		} else {
			l.lateness = append(l.lateness, now.Sub(d.notBefore))
		}
	}
	if m.requeued[channel] && d.seen == 1 {
		d.notBefore = now.Add(m.work[channel] + l.delay)
		return true, nil
	}
	l.countDown()
	return false, nil
}

func (l *ledger) countDown() {
	if l.missing--; l.missing == 0 {
		close(l.complete)
	}
}

func (l *ledger) report() map[string]int64 {
	l.lock.Lock()
	defer l.lock.Unlock()
	out := map[string]int64{"messages": int64(len(l.messages)), "missing": int64(l.missing)}
	for name, values := range map[string][]time.Duration{"ack": l.ack, "delivery": l.latency, "lateness": l.lateness} {
		sort.Slice(values, func(a, b int) bool { return values[a] < values[b] })
		if len(values) > 0 {
			out[name+"_p50_us"] = values[len(values)/2].Microseconds()
			out[name+"_p99_us"] = values[len(values)*99/100].Microseconds()
		}
	}
	return out
}
