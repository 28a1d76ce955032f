// River finishes a backlog of numbered jobs of 1 KiB with a handler that does no work. river.py runs it.
//
//	river DATABASE_URL WORKERS JOBS
//
// It prints the seconds from the first job's start until the last one is completed in the database.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

// These make the same JSON as backlog.py publishes.
const firstNumber = 10_000_000

var text = strings.Repeat("x", 995)

type jobArgs struct {
	Number int    `json:"number"`
	Text   string `json:"text"`
}

func (jobArgs) Kind() string { return "numbered" }

type handler struct {
	river.WorkerDefaults[jobArgs]
	arrived []atomic.Bool
	first   sync.Once
	began   time.Time
}

func (h *handler) Work(_ context.Context, job *river.Job[jobArgs]) error {
	h.first.Do(func() { h.began = time.Now() })
	if job.Args.Text != text || h.arrived[job.Args.Number-firstNumber].Swap(true) {
		log.Fatalf("job %d has changed, or has arrived twice", job.Args.Number)
	}
	return nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// fill leaves the table with only these jobs, with fresh statistics, and with nothing for a checkpoint to write.
func fill(ctx context.Context, pool *pgxpool.Pool, client *river.Client[pgx.Tx], jobs int) {
	must(pool.Exec(ctx, "TRUNCATE river_job"))
	rows := make([]river.InsertManyParams, jobs)
	for i := range rows {
		rows[i].Args = jobArgs{Number: firstNumber + i, Text: text}
	}
	must(client.InsertManyFast(ctx, rows))
	must(pool.Exec(ctx, "VACUUM ANALYZE river_job"))
	must(pool.Exec(ctx, "CHECKPOINT"))
}

func drain(ctx context.Context, client *river.Client[pgx.Tx], jobs int) {
	completed, cancel := client.SubscribeConfig(&river.SubscribeConfig{ChanSize: jobs, Kinds: []river.EventKind{river.EventKindJobCompleted}})
	defer cancel()
	if err := client.Start(ctx); err != nil {
		log.Fatal(err)
	}
	for done := range jobs {
		select {
		case <-completed:
		case <-ctx.Done():
			log.Fatalf("only %d of %d jobs were completed", done, jobs)
		}
	}
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: river DATABASE_URL WORKERS JOBS")
	}
	concurrency, jobs := must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3]))
	debug.SetGCPercent(400)
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	pool := must(pgxpool.New(ctx, os.Args[1]))
	driver := riverpgxv5.New(pool)
	must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))

	work, workers := &handler{arrived: make([]atomic.Bool, jobs)}, river.NewWorkers()
	river.AddWorker(workers, work)
	client := must(river.NewClient(driver, &river.Config{
		FetchCooldown:     time.Millisecond, // the minimum; the default of 100 ms limits the rate
		FetchPollInterval: 5 * time.Millisecond,
		JobTimeout:        -1,
		Queues:            map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: concurrency}},
		Workers:           workers,
	}))
	fill(ctx, pool, client, jobs)
	drain(ctx, client, jobs)
	seconds := time.Since(work.began).Seconds()

	if err := client.Stop(ctx); err != nil {
		log.Fatal(err)
	}
	var completed int
	if err := pool.QueryRow(ctx, "SELECT count(*) FROM river_job WHERE state = 'completed'").Scan(&completed); err != nil || completed != jobs {
		log.Fatalf("the database has %d of %d jobs as completed: %v", completed, jobs, err)
	}
	fmt.Println(seconds)
}
