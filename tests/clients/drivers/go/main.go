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
	"syscall"
	"time"

	rustqueue "rustqueue.example/client"
)

type fields = map[string]any

type options struct {
	URL, Token, Channel, Handler string
	CAFile                       string `json:"ca_file"`
	Topics                       []string
	Concurrency, Size            int
	Timeout, Grace, Patience     float64
}

type call struct {
	Op, Topic, ID, Channel string
	Bodies                 [][]byte
	Delay                  float64
	Value                  any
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

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func handle(ctx context.Context, job *rustqueue.Job, batch int) error {
	deadline, _ := ctx.Deadline()
	note("start", job, fields{"batch": batch, "seconds_left": time.Until(deadline).Seconds()})
	action, argument, _ := script(job)
	seconds, _ := strconv.ParseFloat(argument, 64)
	end := time.Now().Add(duration(seconds))
	for action == "sleep" && time.Now().Before(end) || action == "await" && !exists(argument) {
		select {
		case <-ctx.Done():
			note("cancelled", job, fields{})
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
		return joined{rustqueue.Permanent(errors.New("the job is hopeless")), errors.New("the commit failed")}
	case "wrapped":
		return fmt.Errorf("wrapped: %w", joined{rustqueue.Permanent(errors.New("the job is hopeless"))})
	case "retry":
		return rustqueue.RetryAfter(duration(seconds), nil)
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
			result = joined{failures, errors.New("the commit failed")}
		}
		if action == "wrap" {
			result = fmt.Errorf("the commit failed: %w", failures)
		}
		if action == "join-nil" {
			result = joined{failures}
		}
	}
	return result
}

// joined is what errors.Join returns, which Go 1.19 lacks.
type joined []error

func (j joined) Unwrap() []error { return j }

func (j joined) Error() string {
	var lines []string
	for _, err := range j {
		lines = append(lines, err.Error())
	}
	return strings.Join(lines, "\n")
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

func (c call) run(queue *rustqueue.Client, patience float64) (any, error) {
	ctx := context.Background()
	if patience > 0 {
		limited, cancel := context.WithTimeout(ctx, duration(patience))
		defer cancel()
		ctx = limited
	}
	switch {
	case c.Op == "publish":
		return queue.Publish(ctx, c.Topic, c.Bodies[0], rustqueue.Delay(duration(c.Delay)))
	case c.Op == "publish_json":
		return queue.PublishJSON(ctx, c.Topic, c.Value)
	case c.Op == "publish_many":
		return queue.PublishMany(ctx, c.Topic, c.Bodies)
	case c.Channel != "":
		return queue.Cancel(ctx, c.Topic, c.ID, rustqueue.InChannel(c.Channel))
	default:
		return queue.Cancel(ctx, c.Topic, c.ID)
	}
}

func run() error {
	var o options
	if err := json.Unmarshal([]byte(os.Args[2]), &o); err != nil {
		return err
	}
	queue, err := rustqueue.New(rustqueue.Config{URL: o.URL, Token: o.Token, CAFile: o.CAFile})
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
		value, err := c.run(queue, o.Patience)
		result := fields{"event": "result", "value": value}
		var failure *rustqueue.Error
		if errors.As(err, &failure) {
			result["error"], result["status"], result["code"] = err.Error(), failure.Status, failure.Code
		} else if err != nil {
			return err
		}
		emit(result)
	}
	return nil
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "fatal:", err)
		os.Exit(1)
	}
}
