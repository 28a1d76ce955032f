// A worker whose jobs say how many milliseconds to sleep. After SIGTERM, it prints when each ran. ../../../ahead.py runs it.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	rustqueue "rustqueue.example/client"
)

var (
	mu   sync.Mutex
	runs = [][]any{}
)

func now() float64 { return float64(time.Now().UnixNano()) / 1e9 }

func handle(_ context.Context, job *rustqueue.Job) error {
	began := now()
	var body struct{ Ms time.Duration }
	if err := job.JSON(&body); err != nil || body.Ms == 0 {
		return err
	}
	time.Sleep(body.Ms * time.Millisecond)
	mu.Lock()
	defer mu.Unlock()
	runs = append(runs, []any{job.ID, began, now()})
	return nil
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	queue, err := rustqueue.New(rustqueue.Config{URL: os.Args[1]})
	if err == nil {
		err = queue.Work(ctx, rustqueue.WorkConfig{Topics: os.Args[2:], Channel: "workers"}, handle)
	}
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(runs)
	}
	if err != nil {
		log.Fatal(err)
	}
}
