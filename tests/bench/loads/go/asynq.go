package main

import (
	"context"
	"encoding/json"

	"github.com/hibiken/asynq"
	"github.com/redis/go-redis/v9"
)

func withAsynq() {
	pool := redis.NewClient(&redis.Options{Addr: load.Address, PoolSize: max(load.Concurrency, 64) + 8})
	must(pool.FlushAll(ctx).Result())
	client := asynq.NewClientFromRedisClient(pool)
	publish := func(int) { must(client.Enqueue(asynq.NewTask("job", must(json.Marshal(value))))) }
	if load.Work == "publish" {
		timePublishes(publish)
		return
	}
	inParallel(64, publish)
	server := asynq.NewServerFromRedisClient(pool, asynq.Config{Concurrency: load.Concurrency, LogLevel: asynq.ErrorLevel})
	if load.Work == "handle" {
		must(0, server.Start(asynq.HandlerFunc(func(_ context.Context, task *asynq.Task) error { return handle(decode(task.Payload())) })))
		<-until.Done()
		return
	}
	inspector := asynq.NewInspectorFromRedisClient(pool)
	must(0, server.Start(asynq.HandlerFunc(func(context.Context, *asynq.Task) error { return asynq.SkipRetry })))
	awaitFailures(func() int { return must(inspector.GetQueueInfo("default")).Archived })
	server.Shutdown()
	timePasses(func() int { return passArchived(inspector) })
}

func passArchived(inspector *asynq.Inspector) (seen int) {
	if load.Work == "retry" {
		return must(inspector.RunAllArchivedTasks("default"))
	}
	for page := 1; ; page++ {
		tasks := must(inspector.ListArchivedTasks("default", asynq.PageSize(load.Page), asynq.Page(page)))
		for _, task := range tasks {
			check(decode(task.Payload))
		}
		if seen += len(tasks); len(tasks) < load.Page {
			return seen
		}
	}
}
