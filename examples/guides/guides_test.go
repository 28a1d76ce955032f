// The test that docs/guides/testing.md shows.
package main

import (
	"testing"

	rustqueue "rustqueue.example/client"
	"rustqueue.example/client/rustqueuetest"
)

func TestAReminderIsCancelled(t *testing.T) {
	queue := rustqueuetest.Start(t, rustqueuetest.TopicsFile("topics.toml"))
	messageID, err := scheduleReminder(t.Context(), queue, 7)
	if err != nil {
		t.Fatal(err)
	}
	states, err := queue.Status(t.Context(), "emails", messageID)
	if states["sender"] != rustqueue.StateDeferred {
		t.Fatal(states, err)
	}
	if result, err := cancelReminder(t.Context(), queue, messageID); result != rustqueue.Cancelled {
		t.Fatal(result, err)
	}
}
