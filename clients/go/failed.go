package rustqueue

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	failedPath = "/v1/dead-letters/"
	mostIDs    = 256 // in one request
)

// FailedJob is a dead letter.
type FailedJob struct {
	// ID is what the job's publish returned.
	ID string `json:"id"`
	// DeadLetterID names this failure. If the job fails again after a retry, it gets another.
	DeadLetterID string `json:"dead_letter_id"`
	// FailedAt is when it became a dead letter.
	FailedAt time.Time `json:"failed_at"`
	// Attempts is how often it was delivered, or 0 if the Broker no longer knows.
	Attempts int `json:"attempts"`
	// Cause is "attempts", "age", "rejected" or "moved", unless the Broker no longer knows.
	Cause string `json:"cause,omitzero"`
	// Error is the text of its last error, if there was one and your token may see it.
	Error string `json:"error,omitzero"`
	// Key is what it was published with, or empty.
	Key string `json:"key,omitzero"`
	// Body has the first MiB of its body.
	Body []byte `json:"body"`
	// Size is the length of its whole body.
	Size int `json:"size"`
}

// FailedPage has some of a Channel's dead letters, the oldest first.
type FailedPage struct {
	// Jobs can be short or empty although more pages follow.
	Jobs []FailedJob `json:"jobs"`
	// Next is what to pass to [After] for the next page. It's empty on the last one.
	Next string `json:"next,omitzero"`
	// Total is how many dead letters the Channel has, on the Brokers that responded.
	Total int `json:"total"`
	// Partial says whether a Broker's dead letters are missing, for example because it's down.
	Partial bool `json:"partial"`
	// Missing says which Brokers those are, and why.
	Missing []string `json:"missing,omitzero"`
}

// Chosen is a job's ID, or a job that [Client.Failed] returned.
type Chosen interface{ string | FailedJob }

// FailedOption is an option of [Client.Failed]. Its relatives take only [Via].
type FailedOption struct{ name, value string }

// After asks for the page that follows the one with this [FailedPage.Next]. An empty one means the first page.
func After(next string) FailedOption { return FailedOption{"after", next} }

// Limit is the most jobs in a page, up to 1,000. The default is 100.
func Limit(jobs int) FailedOption { return FailedOption{"limit", strconv.Itoa(jobs)} }

// Via is needed if the dead-letter Topic has Channels of its own. It names the one whose unfinished messages you mean.
func Via(channel string) FailedOption { return FailedOption{"via", channel} }

// Failed returns one page of a Channel's dead letters, from all Brokers. Check [FailedPage.Partial] before you rely on it.
//
// A user's token needs the right to subscribe to the dead-letter Topic.
func (c *Client) Failed(ctx context.Context, topic, channel string, options ...FailedOption) (FailedPage, error) {
	var body struct {
		FailedPage
		Jobs []struct {
			FailedJob
			FailedAtMs int64  `json:"failed_at_ms"`
			Bytes      []byte `json:"body_base64"`
		} `json:"jobs"`
	}
	if err := c.ask(ctx, failedRequest("list", topic, channel, options), &body); err != nil {
		return FailedPage{}, err
	}
	page := body.FailedPage
	page.Jobs = make([]FailedJob, len(body.Jobs))
	for i, job := range body.Jobs {
		job.FailedAt, job.Body = time.UnixMilli(job.FailedAtMs), job.Bytes
		page.Jobs[i] = job.FailedJob
	}
	return page, nil
}

// Retry moves dead letters back into their Channel with fresh attempts, and returns how many it moved, also with an error.
// Jobs that aren't dead letters any more are skipped.
//
// A user's token needs the right to publish to the Topic, and what [Client.Failed] needs.
func (c *Client) Retry[J Chosen](ctx context.Context, topic, channel string, jobs []J, options ...FailedOption) (int, error) {
	return c.changeFailed(ctx, "retry", topic, channel, jobs, options)
}

// Discard is like [Client.Retry], but deletes the dead letters. It doesn't need the right to publish.
func (c *Client) Discard[J Chosen](ctx context.Context, topic, channel string, jobs []J, options ...FailedOption) (int, error) {
	return c.changeFailed(ctx, "discard", topic, channel, jobs, options)
}

// changeFailed sends the dead letters' own IDs. Each works only once, so a resend can't retry a job that has failed again.
func (c *Client) changeFailed[J Chosen](ctx context.Context, verb, topic, channel string, jobs []J, options []FailedOption) (int, error) {
	withID := func(id string) []FailedOption { return append(slices.Clip(options), FailedOption{"id", id}) }
	byBroker := map[string][]string{}
	for _, job := range jobs {
		var letters []FailedJob
		switch job := any(job).(type) {
		case FailedJob:
			letters = []FailedJob{job}
		case string:
			page, err := c.Failed(ctx, topic, channel, withID(job)...)
			if err != nil {
				return 0, err
			}
			letters = page.Jobs
		}
		for _, letter := range letters {
			broker := letter.DeadLetterID[:min(4, len(letter.DeadLetterID))]
			byBroker[broker] = append(byBroker[broker], letter.DeadLetterID)
		}
	}
	count := 0
	for _, broker := range slices.Sorted(maps.Keys(byBroker)) {
		for ids := range slices.Chunk(byBroker[broker], mostIDs) {
			var body struct{ Count int }
			if err := c.ask(ctx, failedRequest(verb, topic, channel, withID(strings.Join(ids, ","))), &body); err != nil {
				return count, err
			}
			count += body.Count
		}
	}
	return count, nil
}

func failedRequest(verb, topic, channel string, options []FailedOption) request {
	query := url.Values{"topic": {topic}, "channel": {channel}}
	for _, option := range options {
		if option.value != "" || option.name == "id" { // Without its ID, a lookup would choose a whole page.
			query.Set(option.name, option.value)
		}
	}
	return request{path: failedPath + verb, query: query}
}
