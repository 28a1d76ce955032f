package main

import (
	"context"
	"log"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
	"github.com/riverqueue/river/rivertype"
)

func withRiver() {
	pool := must(pgxpool.New(ctx, load.Address))
	driver := riverpgxv5.New(pool)
	must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))
	must(pool.Exec(ctx, "TRUNCATE river_job"))
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(_ context.Context, job *river.Job[payload]) error {
		if load.Work != "handle" {
			return errPlanned
		}
		return handle(job.Args)
	}))
	client := must(river.NewClient(driver, &river.Config{
		FetchCooldown:     time.Millisecond, // the minimum; the default of 100 ms limits the rate
		FetchPollInterval: 5 * time.Millisecond,
		Logger:            slog.New(slog.DiscardHandler),
		MaxAttempts:       1,
		Queues:            map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: load.Concurrency}},
		Workers:           workers,
	}))
	unique := &river.InsertOpts{UniqueOpts: river.UniqueOpts{ByArgs: true}} // Only the tagged field counts.
	if load.Work == "publish" {
		timePublishes(func(number int) {
			if !load.Unique {
				must(client.Insert(ctx, value, nil))
			} else if must(client.Insert(ctx, payload{number, value.Text}, unique)).UniqueSkippedAsDuplicate {
				log.Fatal("a new job counts as a duplicate")
			}
		})
		return
	}
	must(client.InsertManyFast(ctx, slices.Repeat([]river.InsertManyParams{{Args: value}}, load.Jobs)))
	must(pool.Exec(ctx, "VACUUM ANALYZE river_job"))
	must(0, client.Start(ctx))
	if load.Work == "handle" {
		<-until.Done()
		must(0, client.Stop(ctx))
		return
	}
	awaitFailures(func() (failed int) {
		must(0, pool.QueryRow(ctx, "SELECT count(*) FROM river_job WHERE state = 'discarded'").Scan(&failed))
		return failed
	})
	must(0, client.Stop(ctx))
	must(pool.Exec(ctx, "VACUUM ANALYZE river_job"))
	timePasses(func() int { return passDiscarded(client) })
}

// River retries one job for each call, so the calls of a page run at once.
func passDiscarded(client *river.Client[pgx.Tx]) (seen int) {
	query := river.NewJobListParams().States(rivertype.JobStateDiscarded).First(load.Page)
	for {
		page := must(client.JobList(ctx, query))
		var retries sync.WaitGroup
		for _, job := range page.Jobs {
			if load.Work == "retry" {
				retries.Go(func() { must(client.JobRetry(ctx, job.ID)) })
			} else {
				check(decode(job.EncodedArgs))
			}
		}
		retries.Wait()
		if seen += len(page.Jobs); len(page.Jobs) < load.Page {
			return seen
		}
		query = query.After(page.LastCursor)
	}
}
