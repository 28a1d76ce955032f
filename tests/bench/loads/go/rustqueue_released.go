//go:build released

package main

import rustqueue "rustqueue.example/client"

// The last release's library only runs plain publishes.
func withRustQueue() {
	queue := must(rustqueue.New(rustqueue.Config{URL: load.Address}))
	timePublishes(func(int) { must(queue.PublishJSON(ctx, load.Topic, value)) })
}
