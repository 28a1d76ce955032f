package rustqueue

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestAhead runs the cases that all three libraries share.
func TestAhead(t *testing.T) {
	cases, err := os.ReadFile("../../tests/clients/ahead_cases.txt")
	if err != nil {
		t.Fatal(err)
	}
	run := aheadRun{now: time.Unix(0, 0)}
	for index, line := range strings.Split(string(cases), "\n") {
		code, _, _ := strings.Cut(line, "#")
		words, expected, _ := strings.Cut(code, "-> ")
		if words == "" {
			continue
		}
		fields, step := strings.Fields(words), map[string]float64{"times": 1}
		for _, pair := range fields[1:] {
			name, value, _ := strings.Cut(pair, "=")
			if step[name], err = strconv.ParseFloat(value, 64); err != nil {
				t.Fatal(err)
			}
		}
		var result int
		for range int(step["times"]) {
			result = run.do(fields[0], step)
		}
		if expected != "" && strconv.Itoa(result) != expected {
			t.Errorf("line %d: %s, but it's %d", index+1, line, result)
		}
	}
}

type aheadRun struct {
	ahead *ahead
	now   time.Time
}

func (r *aheadRun) do(verb string, step map[string]float64) int {
	number := func(name string) int { return int(step[name]) }
	began, call := r.now, new(heldJob)
	r.now = r.now.Add(time.Duration(step["ms"] * float64(time.Millisecond)))
	switch verb {
	case "worker":
		r.ahead = newAhead(number("slots"), number("size"))
	case "call":
		r.ahead.begin(call, began)
		r.ahead.end(call, r.now)
	case "block":
		r.ahead.begin(call, began)
	case "receive":
		in := arrival{make([]heldJob, number("n")), supply{number("forbids") > 0, number("backlog")}, number("ahead") > 0, r.now}
		for i := range in.held {
			in.held[i].job = Job{Attempts: 1, Body: make([]byte, number("bytes"))}
			if i < number("retried") {
				in.held[i].job.Attempts++
			}
		}
		kept, unwanted := r.ahead.admit(in, number("free"))
		for _, one := range kept {
			r.ahead.add([][]heldJob{{one}}, in)
		}
		return len(unwanted)
	case "start":
		r.ahead.take()
	case "count":
		return r.ahead.count(number("free"), r.now)
	case "overdue":
		return len(r.ahead.takeOverdue(r.now))
	case "stop":
		return len(r.ahead.takeAhead())
	}
	return 0
}
