package main

import (
	"testing"
	"time"
)

func TestTheLedgerCountsWhatIsMissingAndRefusesWrongDeliveries(t *testing.T) {
	l := newLedger([]message{{topic: 1, requeued: [channels]bool{true, true}}}, 0, time.Second)
	now := l.begin()
	later := now.Add(time.Second)
	l.acknowledged(0, now)
	for _, step := range []struct {
		what             string
		channel          int
		at               time.Time
		requeue, refused bool
		missing          int64
	}{
		{"a first delivery that is requeued", 0, now, true, false, 3},
		{"its second delivery", 0, later, false, false, 2},
		{"a third delivery", 0, later, false, true, 2},
		{"another one that is requeued", 1, now, true, false, 2},
		{"a delivery before the end of the delay", 1, now, false, true, 2},
		{"a plain delivery", 2, now, false, false, 1},
		{"a duplicate", 2, later, false, true, 1},
	} {
		requeue, err := l.delivered(0, step.channel, step.at)
		if missing := l.report()["missing"]; requeue != step.requeue || (err != nil) != step.refused || missing != step.missing {
			t.Errorf("%s: requeue %v, error %v, %d missing", step.what, requeue, err, missing)
		}
	}
}

func TestABodyIsKnownOnlyWholeAndInItsTopic(t *testing.T) {
	messages := plan(10, time.Second)
	topic, body := messages[7].topic, bodyOf(messages, 7)
	if serial, err := serialOf(messages, topic, body); serial != 7 || err != nil {
		t.Errorf("message %d, error %v", serial, err)
	}
	if _, err := serialOf(messages, topic+1, body); err == nil {
		t.Error("a body of another Topic was accepted")
	}
	body[len(body)-1] ^= 1
	if _, err := serialOf(messages, topic, body); err == nil {
		t.Error("a damaged body was accepted")
	}
}
