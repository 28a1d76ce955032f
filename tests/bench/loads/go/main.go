// Runs one load through a Go library's ordinary calls, and prints the jobs per second. Case in ../../libraries.py describes it.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

type payload struct {
	Number int    `json:"number" river:"unique"`
	Text   string `json:"text"`
}

func (payload) Kind() string { return "job" }

var (
	load struct {
		System, Address, Work, Topic  string
		Concurrency, Bytes, Jobs      int
		Distinct, Passes, Page, Delay int
		Keys, Unique, Replace, Typed  bool
	}
	errPlanned   = errors.New("planned")
	value        payload
	counted      atomic.Int64
	began        atomic.Pointer[time.Time]
	ctx          = context.Background()
	until, reach = context.WithCancel(ctx)
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// count lets the first tenth of the jobs warm up.
func count() {
	switch int(counted.Add(1)) {
	case load.Jobs / 10:
		began.Store(new(time.Now()))
	case load.Jobs:
		fmt.Println(float64(load.Jobs-load.Jobs/10) / time.Since(*began.Load()).Seconds())
		reach()
	}
}

func check(got payload) {
	if got.Text != value.Text {
		log.Fatal("a job has changed")
	}
}

func decode(body []byte) (got payload) {
	must(0, json.Unmarshal(body, &got))
	return got
}

func handle(got payload) error {
	check(got)
	count()
	return nil
}

func inParallel(callers int, call func(number int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range callers {
		all.Go(func() {
			for number := int(next.Add(1)); number <= load.Jobs; number = int(next.Add(1)) {
				call(number)
			}
		})
	}
	all.Wait()
}

func timePublishes(publish func(number int)) {
	inParallel(load.Concurrency, func(number int) {
		publish(number)
		count()
	})
}

// awaitFailures waits until a worker has failed every job.
func awaitFailures(failed func() int) {
	for failed() < load.Jobs {
		time.Sleep(20 * time.Millisecond)
	}
}

// timePasses times a function that goes through all failed jobs, and returns how many it saw.
func timePasses(pass func() int) {
	start := time.Now()
	for range load.Passes {
		if seen := pass(); seen != load.Jobs {
			log.Fatalf("a pass saw %d of %d failed jobs", seen, load.Jobs)
		}
	}
	fmt.Println(float64(load.Passes*load.Jobs) / time.Since(start).Seconds())
}

func main() {
	must(0, json.Unmarshal([]byte(os.Args[1]), &load))
	value = payload{Number: 1, Text: strings.Repeat("x", load.Bytes-22)}
	map[string]func(){"rustqueue": withRustQueue, "asynq": withAsynq, "river": withRiver}[load.System]()
}
