package rustqueue

import (
	"context"
	"sync"
)

// processGate lets one job run alone in its process, even if that has several workers.
var processGate = gate{changed: make(chan struct{})}

type gate struct {
	mu      sync.Mutex
	running int
	closed  bool
	changed chan struct{} // is closed and replaced at each change that someone may wait for
}

// enter returns whether a handler may start. If so, it counts as running until leave.
func (g *gate) enter(alone bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed && !alone {
		return false
	}
	g.running++
	return true
}

func (g *gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running--; g.closed {
		g.notify()
	}
}

// close lets only the lone job start, until open. It returns false if another worker was first.
func (g *gate) close() (isOurs bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	isOurs, g.closed = !g.closed, true
	return isOurs
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = false
	g.notify()
}

func (g *gate) isOpen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.closed
}

func (g *gate) notify() {
	close(g.changed)
	g.changed = make(chan struct{})
}

func (g *gate) waitUntilOpen(ctx context.Context) bool {
	return g.waitUntil(ctx, func() bool { return !g.closed })
}

func (g *gate) waitUntilEmpty(ctx context.Context) bool {
	return g.waitUntil(ctx, func() bool { return g.running == 0 })
}

// waitUntil returns false if the context ends first.
func (g *gate) waitUntil(ctx context.Context, holds func() bool) bool {
	for {
		g.mu.Lock()
		held, changed := holds(), g.changed
		g.mu.Unlock()
		if held {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
