//go:build released

package main

import rustqueue "rustqueue.example/client"

// The last release's library only runs plain publishes.
func options(int) []rustqueue.PublishOption { return nil }
