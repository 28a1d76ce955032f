package main

// The calls and the handler that go through a typed handle.

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"

	rustqueue "rustqueue.example/client"
)

type email struct {
	To     string `json:"to"`
	Copies int    `json:"copies"`
}

func handleTyped(_ context.Context, job *rustqueue.TypedJob[email]) error {
	if job.Data.Copies < 0 {
		return rustqueue.Permanent(errors.New("too few copies"))
	}
	emit(fields{"event": "done", "name": job.Data.To, "id": job.ID, "key": orNull(job.Key), "data": job.Data})
	return nil
}

// recoded passes a value through JSON.
func recoded[T any](value any) (result T) {
	text, err := json.Marshal(value)
	if err := errors.Join(err, json.Unmarshal(text, &result)); err != nil {
		fail(err)
	}
	return result
}

func unixOrNull(at time.Time) any {
	if at.IsZero() {
		return nil
	}
	return float64(at.UnixMilli()) / 1000
}

func (c call) runTyped(ctx context.Context, emails *rustqueue.Topic[email], op string, options []rustqueue.PublishOption) (any, error) {
	switch op {
	case "publish":
		return emails.Publish(ctx, recoded[email](c.Value), options...)
	case "publish_many":
		var messages []rustqueue.TypedMessage[email]
		for _, each := range recoded[[]email](c.Value) {
			messages = append(messages, rustqueue.TypedMessage[email]{Data: each, Key: each.To, UniqueID: each.To})
		}
		return emails.PublishMessages(ctx, messages)
	case "status":
		return emails.Status(ctx, c.ID, rustqueue.InChannel(c.Channel))
	case "cancel":
		return emails.CancelUnique(ctx, *c.UniqueID, rustqueue.InChannel(c.Channel))
	case "details":
		return c.details(ctx, emails)
	case "failed":
		return c.failed(ctx, emails)
	case "retry":
		return emails.Retry(ctx, c.Channel, recoded[[]string](c.Value), rustqueue.Via(c.Via))
	case "discard":
		return emails.Discard(ctx, c.Channel, recoded[[]string](c.Value), rustqueue.Via(c.Via))
	default:
		return c.sweep(ctx, emails)
	}
}

func (c call) details(ctx context.Context, emails *rustqueue.Topic[email]) (any, error) {
	find, name := emails.Details, c.ID
	if c.UniqueID != nil {
		find, name = emails.DetailsUnique, *c.UniqueID
	}
	found, err := find(ctx, c.Channel, name)
	if found == nil {
		return nil, err
	}
	d := recoded[rustqueue.JobDetails](found)
	return fields{
		"id": d.ID, "state": d.State, "attempts": d.Attempts, "published_at": unixOrNull(d.PublishedAt), "due_at": unixOrNull(d.DueAt),
		"error": orNull(d.Error),
	}, nil
}

func (c call) failed(ctx context.Context, emails *rustqueue.Topic[email]) (any, error) {
	options := []rustqueue.FailedOption{rustqueue.After(c.After), rustqueue.Via(c.Via)}
	if c.Limit != 0 {
		options = append(options, rustqueue.Limit(c.Limit))
	}
	page, err := emails.Failed(ctx, c.Channel, options...)
	jobs := []fields{}
	for _, job := range page.Jobs {
		shown := fields{
			"id": job.ID, "dead_letter_id": job.DeadLetterID, "failed_at": unixOrNull(job.FailedAt), "attempts": job.Attempts,
			"cause": job.Cause, "error": orNull(job.Error), "key": orNull(job.Key), "body": string(job.Body[:min(100, len(job.Body))]),
			"size": job.Size, "data": nil,
		}
		if data, err := emails.Decode(job.Body); err == nil {
			shown["data"] = data
		}
		jobs = append(jobs, shown)
	}
	missing := append([]string{}, page.Missing...)
	return fields{"jobs": jobs, "next": orNull(page.Next), "total": page.Total, "partial": page.Partial, "missing": missing}, err
}

// sweep lists all dead letters, and retries those whose bodies end with the value. It returns both counts.
func (c call) sweep(ctx context.Context, emails *rustqueue.Topic[email]) (counts [2]int, err error) {
	for after := ""; ; {
		page, err := emails.Failed(ctx, c.Channel, rustqueue.After(after), rustqueue.Limit(1000))
		if err != nil {
			return counts, err
		}
		var chosen []rustqueue.FailedJob
		for _, job := range page.Jobs {
			if bytes.HasSuffix(job.Body, []byte(c.Value.(string))) {
				chosen = append(chosen, job)
			}
		}
		retried, err := emails.Retry(ctx, c.Channel, chosen)
		counts = [2]int{counts[0] + len(page.Jobs), counts[1] + retried}
		if after = page.Next; after == "" || err != nil {
			return counts, err
		}
	}
}
