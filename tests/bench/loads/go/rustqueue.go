//go:build !released

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"time"

	rustqueue "rustqueue.example/client"
)

const channel = "workers"

func key(number int) string {
	if !load.Keys {
		return ""
	}
	return fmt.Sprint("customer-", number%load.Distinct)
}

func options(number int) []rustqueue.PublishOption {
	switch {
	case load.Replace:
		return []rustqueue.PublishOption{rustqueue.UniqueID(fmt.Sprint("job-", number%load.Distinct)), rustqueue.Replace(),
			rustqueue.Delay(time.Duration(load.Delay) * time.Second)}
	case load.Unique:
		return []rustqueue.PublishOption{rustqueue.UniqueID(fmt.Sprint("job-", number))}
	case load.Keys:
		return []rustqueue.PublishOption{rustqueue.Key(key(number))}
	}
	return nil
}

func withRustQueue() {
	queue := must(rustqueue.New(rustqueue.Config{URL: load.Address}))
	typed := queue.Topic[payload](load.Topic)
	if load.Work == "publish" {
		timePublishes(func(number int) {
			if load.Typed {
				must(typed.Publish(ctx, value, options(number)...))
			} else {
				must(queue.PublishJSON(ctx, load.Topic, value, options(number)...))
			}
		})
		return
	}
	body, messages := must(json.Marshal(value)), make([]rustqueue.Message, load.Jobs)
	for number := range messages {
		messages[number] = rustqueue.Message{Body: body, Key: key(number)}
	}
	must(queue.PublishMessages(ctx, load.Topic, messages))
	config := rustqueue.WorkConfig{Channel: channel, Concurrency: load.Concurrency}
	if load.Typed {
		must(0, typed.Work(until, config, func(_ context.Context, job *rustqueue.TypedJob[payload]) error { return handle(job.Data) }))
		return
	}
	config.Topics = []string{load.Topic}
	if load.Work == "handle" {
		must(0, queue.Work(until, config, func(_ context.Context, job *rustqueue.Job) error { return handle(decode(job.Body)) }))
		return
	}
	go func() {
		awaitFailures(func() int { return must(queue.Failed(ctx, load.Topic, channel, rustqueue.Limit(1))).Total })
		reach()
	}()
	quiet := must(rustqueue.New(rustqueue.Config{URL: load.Address, Logger: log.New(io.Discard, "", 0)}))
	must(0, quiet.Work(until, config, func(context.Context, *rustqueue.Job) error { return rustqueue.Permanent(errPlanned) }))
	timePasses(func() int { return passFailed(queue) })
}

func passFailed(queue *rustqueue.Client) (seen int) {
	for after := ""; ; {
		page := must(queue.Failed(ctx, load.Topic, channel, rustqueue.After(after), rustqueue.Limit(load.Page)))
		if load.Work == "retry" {
			seen += must(queue.Retry(ctx, load.Topic, channel, page.Jobs))
		} else {
			for _, job := range page.Jobs {
				check(decode(job.Body))
				seen++
			}
		}
		if after = page.Next; after == "" {
			return seen
		}
	}
}
