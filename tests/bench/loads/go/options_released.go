//go:build released

package main

import rustqueue "rustqueue.example/client"

// The last release's library has no keys.
func options(int) []rustqueue.PublishOption { return nil }
