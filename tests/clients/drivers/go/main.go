// Drives the Go library, as ../../README.md describes.
package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	rustqueue "rustqueue.example/client"
)

type fields = map[string]any

type options struct {
	URL, Token, Channel, Handler, Name string
	OnError                            bool `json:"on_error"`
	Health                             bool
	CAFile                             string `json:"ca_file"`
	Topics                             []string
	Concurrency, Size                  int
	Timeout, Grace, Patience           float64
	Backoff                            []float64
}

type call struct {
	Op, Topic, ID, Channel string
	Bodies                 [][]byte
	Delay                  float64
	Value                  any
	Body, Key, Traceparent string
	Keys                   []string
	UniqueID               *string  `json:"unique_id"`
	UniqueIDs              []string `json:"unique_ids"`
	Replace                bool
	Jobs                   []call
	Callers, Limit         int
	After, Via             string
}

func emit(event fields) { _ = json.NewEncoder(os.Stdout).Encode(event) }

func duration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

func note(event string, job *rustqueue.Job, more fields) {
	more["event"], more["name"] = event, strings.Fields(string(job.Body))[0]
	more["id"], more["topic"], more["attempts"] = job.ID, job.Topic, job.Attempts
	more["time"] = float64(time.Now().UnixNano()) / 1e9
	emit(more)
}

func script(job *rustqueue.Job) (action, argument string, escapes bool) {
	words := append(strings.Fields(string(job.Body))[1:], "", "")
	if words[0] == "once" {
		if job.Attempts > 1 {
			return "", "", false
		}
		words = words[1:]
	}
	if escapes = words[0] == "all"; escapes {
		words = words[1:]
	}
	return words[0], words[1], escapes
}

func orNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func handle(ctx context.Context, job *rustqueue.Job, batch int) error {
	deadline, _ := ctx.Deadline()
	note("start", job, fields{
		"batch": batch, "seconds_left": time.Until(deadline).Seconds(), "key": orNull(job.Key), "traceparent": orNull(job.Traceparent),
		"published_at": float64(job.PublishedAt.UnixNano()) / 1e9, "last_attempt": job.LastAttempt,
	})
	action, argument, _ := script(job)
	seconds, _ := strconv.ParseFloat(argument, 64)
	if action == "freeze" {
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	}
	end := time.Now().Add(duration(seconds))
	for action == "sleep" && time.Now().Before(end) || (action == "await" || action == "obey" || action == "freeze") && !exists(argument) {
		select {
		case <-ctx.Done():
			note("cancelled", job, fields{})
			if action == "obey" {
				return nil
			}
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
	switch action {
	case "hang":
		select {}
	case "block":
		time.Sleep(duration(seconds))
	case "fail":
		return errors.New("the job asked to fail: é")
	case "permanent":
		return rustqueue.Permanent(errors.New("the job is hopeless"))
	case "mixed":
		return errors.Join(rustqueue.Permanent(errors.New("the job is hopeless")), errors.New("the commit failed: no database"))
	case "wrapped":
		return fmt.Errorf("wrapped: %w", errors.Join(rustqueue.Permanent(errors.New("the job is hopeless"))))
	case "retry":
		return rustqueue.RetryAfter(duration(seconds), nil)
	case "caused":
		return rustqueue.RetryAfter(duration(seconds), fmt.Errorf("try later: %w", errors.New("the disk is full")))
	case "doomed":
		return rustqueue.Permanent(fmt.Errorf("the job is hopeless: %w", errors.New("the disk is full")))
	case "snooze":
		if !exists("go") {
			return rustqueue.Snooze(duration(seconds))
		}
	case "throttled":
		return rustqueue.RetryAfter(duration(seconds), nil, rustqueue.PauseKey())
	case "backoff":
		if !exists("go") {
			return rustqueue.Snooze(duration(seconds), rustqueue.PauseKey())
		}
	case "unprintable":
		return rustqueue.Permanent((*url.Error)(nil))
	case "json":
		return job.JSON(new(any))
	case "crash":
		panic("the job crashed")
	case "die":
		os.Exit(9)
	case "exit":
		if job.Attempts == 1 {
			return (*url.Error)(nil)
		}
		runtime.Goexit()
	}
	note("done", job, fields{})
	return nil
}

func handleBatch(ctx context.Context, jobs []*rustqueue.Job) error {
	failures := rustqueue.BatchError{}
	var result error = failures
	for _, job := range jobs {
		action, _, escapes := script(job)
		failures[job.ID] = handle(ctx, job, len(jobs))
		if escapes {
			return failures[job.ID]
		}
		if action == "stranger" {
			failures["no such ID"] = errors.New("who?")
		}
		if action == "join" {
			result = errors.Join(failures, errors.New("the commit failed"))
		}
		if action == "wrap" {
			result = fmt.Errorf("the commit failed: %w", failures)
		}
		if action == "join-nil" {
			result = errors.Join(failures)
		}
	}
	return result
}

func watchHealth(health *rustqueue.Health) {
	for last := false; ; time.Sleep(10 * time.Millisecond) {
		if health.Healthy() != last {
			last = !last
			emit(fields{"event": "health", "healthy": last})
		}
	}
}

func work(queue *rustqueue.Client, o options) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	config := rustqueue.WorkConfig{
		Topics:      o.Topics,
		Channel:     o.Channel,
		Concurrency: o.Concurrency,
		Timeout:     duration(o.Timeout),
		Grace:       duration(o.Grace),
		BatchSize:   o.Size,
	}
	if o.OnError {
		config.OnError = func(job *rustqueue.Job, err error) {
			note("error", job, fields{"text": err.Error()})
			panic("the hook failed")
		}
	}
	if o.Backoff != nil {
		config.Backoff = func(attempts int, err error) time.Duration {
			emit(fields{"event": "backoff", "attempts": attempts, "text": err.Error()})
			return duration(o.Backoff[attempts-1])
		}
	}
	if o.Handler == "typed" {
		config.Topics = nil
		return queue.Topic[email](o.Topics[0]).Work(ctx, config, handleTyped)
	}
	if o.Health {
		config.Health = &rustqueue.Health{}
		go watchHealth(config.Health)
		defer time.Sleep(time.Second) // for its last event
	}
	if o.Size != 0 {
		return queue.WorkBatches(ctx, config, handleBatch)
	}
	return queue.Work(ctx, config, func(ctx context.Context, job *rustqueue.Job) error {
		switch o.Handler {
		case "script":
			return handle(ctx, job, 1)
		case "digest":
			emit(fields{"event": "done", "name": fmt.Sprintf("%x", sha256.Sum256(job.Body)), "id": job.ID})
		}
		return nil
	})
}

func (c call) run(queue *rustqueue.Client, patience float64, options ...rustqueue.PublishOption) (any, error) {
	ctx := context.Background()
	if patience > 0 {
		limited, cancel := context.WithTimeout(ctx, duration(patience))
		defer cancel()
		ctx = limited
	}
	options = append(options, rustqueue.Delay(duration(c.Delay)), rustqueue.Key(c.Key), rustqueue.Traceparent(c.Traceparent))
	if c.UniqueID != nil {
		options = append(options, rustqueue.UniqueID(*c.UniqueID))
	}
	if c.Replace {
		options = append(options, rustqueue.Replace())
	}
	var where []rustqueue.CancelOption
	if c.Channel != "" {
		where = append(where, rustqueue.InChannel(c.Channel))
	}
	if op, isTyped := strings.CutPrefix(c.Op, "typed_"); isTyped {
		return c.runTyped(ctx, queue.Topic[email](c.Topic), op, options)
	}
	switch c.Op {
	case "":
		return queue.Publish(ctx, c.Topic, []byte(c.Body), options...)
	case "publish":
		return queue.Publish(ctx, c.Topic, c.Bodies[0], options...)
	case "publish_json":
		return queue.PublishJSON(ctx, c.Topic, c.Value, options...)
	case "publish_many":
		if c.Keys == nil && c.UniqueIDs == nil {
			return queue.PublishMany(ctx, c.Topic, c.Bodies, options...)
		}
		var messages []rustqueue.Message
		for i, key := range c.Keys {
			messages = append(messages, rustqueue.Message{Body: c.Bodies[i], Key: key})
		}
		for i, uniqueID := range c.UniqueIDs {
			messages = append(messages, rustqueue.Message{Body: c.Bodies[i], UniqueID: uniqueID})
		}
		return queue.PublishMessages(ctx, c.Topic, messages, options...)
	case "publish_at_once":
		return c.publishAtOnce(queue, patience), nil
	case "publish_with_new_clients":
		for _, body := range c.Bodies {
			another, _ := rustqueue.New(rustqueue.Config{URL: queue.URL()})
			if _, err := another.Publish(ctx, c.Topic, body); err != nil {
				return nil, err
			}
		}
		return nil, nil
	case "cancel_every_other":
		return c.cancelEveryOther(ctx, queue)
	case "close":
		queue.Close()
		return nil, nil
	case "status":
		if c.UniqueID != nil {
			return queue.StatusUnique(ctx, c.Topic, *c.UniqueID, where...)
		}
		return queue.Status(ctx, c.Topic, c.ID, where...)
	default:
		if c.UniqueID != nil {
			return queue.CancelUnique(ctx, c.Topic, *c.UniqueID, where...)
		}
		return queue.Cancel(ctx, c.Topic, c.ID, where...)
	}
}

func (c call) publishAtOnce(queue *rustqueue.Client, patience float64) []fields {
	if c.Callers == 0 {
		c.Callers = len(c.Jobs)
	}
	results, slots := make([]fields, len(c.Jobs)), make(chan struct{}, c.Callers)
	var all sync.WaitGroup
	for i := range c.Jobs {
		slots <- struct{}{}
		all.Add(1)
		go func(i int) {
			defer all.Done()
			results[i] = c.Jobs[i].result(queue, patience)
			<-slots
		}(i)
	}
	all.Wait()
	return results
}

// cancelEveryOther returns the IDs of the remaining publishes.
func (c call) cancelEveryOther(ctx context.Context, queue *rustqueue.Client) ([]string, error) {
	brief, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	count := (len(c.Bodies) + 1) / 2
	ids, failures := make([]string, count), make([]error, count)
	var remaining, cancelled sync.WaitGroup
	for i, body := range c.Bodies {
		if i%2 == 0 {
			remaining.Go(func() { ids[i/2], failures[i/2] = queue.Publish(ctx, c.Topic, body) })
		} else {
			cancelled.Go(func() { _, _ = queue.Publish(brief, c.Topic, body) })
		}
	}
	cancelled.Wait()
	emit(fields{"event": "cancelled"})
	remaining.Wait()
	return ids, errors.Join(failures...)
}

func (c call) result(queue *rustqueue.Client, patience float64) fields {
	duplicates := [][]any{}
	value, err := c.run(queue, patience, rustqueue.OnDuplicate(func(id string, index int) {
		duplicates = append(duplicates, []any{index, id})
	}))
	result := fields{"event": "result", "value": value, "duplicates": duplicates}
	var failure *rustqueue.Error
	if errors.As(err, &failure) {
		result["error"], result["status"], result["code"] = err.Error(), failure.Status, failure.Code
	} else if err != nil {
		fail(err)
	}
	return result
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "fatal:", err)
	os.Exit(1)
}

func run() error {
	var o options
	if err := json.Unmarshal([]byte(os.Args[2]), &o); err != nil {
		return err
	}
	queue, err := rustqueue.New(rustqueue.Config{URL: o.URL, Token: o.Token, CAFile: o.CAFile, Name: o.Name})
	if err != nil {
		return err
	}
	if os.Args[1] == "work" {
		return work(queue, o)
	}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var c call
		if err := input.Decode(&c); err != nil {
			return err
		}
		emit(c.result(queue, o.Patience))
	}
	return nil
}

func main() {
	if err := run(); err != nil {
		fail(err)
	}
}
