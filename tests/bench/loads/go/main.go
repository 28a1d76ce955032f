// Publishes or handles jobs through a Go library's ordinary calls, and prints the jobs per second. ../../libraries.py runs it.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hibiken/asynq"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
	rustqueue "rustqueue.example/client"
)

type payload struct {
	Number int    `json:"number" river:"unique"`
	Text   string `json:"text"`
}

func (payload) Kind() string { return "job" }

var (
	load struct {
		System, Address, Work, Topic string
		Concurrency, Bytes, Jobs     int
		Keys, Unique                 bool
	}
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

func handle(got payload) error {
	if got.Text != value.Text {
		log.Fatal("a job has changed")
	}
	count()
	return nil
}

func handleJSON(body []byte) error {
	var got payload
	must(0, json.Unmarshal(body, &got))
	return handle(got)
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

func withRustQueue() {
	queue := must(rustqueue.New(rustqueue.Config{URL: load.Address}))
	if load.Work == "publish" {
		inParallel(load.Concurrency, func(number int) {
			must(queue.PublishJSON(ctx, load.Topic, value, options(number)...))
			count()
		})
		return
	}
	must(queue.PublishMany(ctx, load.Topic, slices.Repeat([][]byte{must(json.Marshal(value))}, load.Jobs)))
	config := rustqueue.WorkConfig{Topics: []string{load.Topic}, Channel: "workers", Concurrency: load.Concurrency}
	must(0, queue.Work(until, config, func(_ context.Context, job *rustqueue.Job) error { return handleJSON(job.Body) }))
}

func withAsynq() {
	pool := redis.NewClient(&redis.Options{Addr: load.Address, PoolSize: max(load.Concurrency, 64) + 8})
	must(pool.FlushAll(ctx).Result())
	client := asynq.NewClientFromRedisClient(pool)
	publish := func(int) { must(client.Enqueue(asynq.NewTask("job", must(json.Marshal(value))))) }
	if load.Work == "publish" {
		inParallel(load.Concurrency, func(number int) {
			publish(number)
			count()
		})
		return
	}
	inParallel(64, publish)
	server := asynq.NewServerFromRedisClient(pool, asynq.Config{Concurrency: load.Concurrency, LogLevel: asynq.ErrorLevel})
	must(0, server.Start(asynq.HandlerFunc(func(_ context.Context, task *asynq.Task) error { return handleJSON(task.Payload()) })))
	<-until.Done()
}

func withRiver() {
	pool := must(pgxpool.New(ctx, load.Address))
	driver := riverpgxv5.New(pool)
	must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))
	must(pool.Exec(ctx, "TRUNCATE river_job"))
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(_ context.Context, job *river.Job[payload]) error { return handle(job.Args) }))
	client := must(river.NewClient(driver, &river.Config{
		FetchCooldown:     time.Millisecond, // the minimum; the default of 100 ms limits the rate
		FetchPollInterval: 5 * time.Millisecond,
		Queues:            map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: load.Concurrency}},
		Workers:           workers,
	}))
	unique := &river.InsertOpts{UniqueOpts: river.UniqueOpts{ByArgs: true}} // Only the tagged field counts.
	if load.Work == "publish" {
		inParallel(load.Concurrency, func(number int) {
			if !load.Unique {
				must(client.Insert(ctx, value, nil))
			} else if must(client.Insert(ctx, payload{number, value.Text}, unique)).UniqueSkippedAsDuplicate {
				log.Fatal("a new job counts as a duplicate")
			}
			count()
		})
		return
	}
	must(client.InsertManyFast(ctx, slices.Repeat([]river.InsertManyParams{{Args: value}}, load.Jobs)))
	must(pool.Exec(ctx, "VACUUM ANALYZE river_job"))
	must(0, client.Start(ctx))
	<-until.Done()
	must(0, client.Stop(ctx))
}

func main() {
	must(0, json.Unmarshal([]byte(os.Args[1]), &load))
	value = payload{Number: 1, Text: strings.Repeat("x", load.Bytes-22)}
	map[string]func(){"rustqueue": withRustQueue, "asynq": withAsynq, "river": withRiver}[load.System]()
}
