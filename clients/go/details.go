package rustqueue

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// JobDetails describes one job in one Channel, as plain data for encoding/json.
type JobDetails struct {
	// ID is what its publish returned.
	ID string `json:"id"`
	// State is what the Channel has done with it.
	State JobState `json:"state"`
	// Attempts is how often it was delivered. It's 0 once it has finished.
	Attempts int `json:"attempts"`
	// PublishedAt is zero if the Broker no longer knows.
	PublishedAt time.Time `json:"published_at,omitzero"`
	// DueAt is when a deferred job is due.
	DueAt time.Time `json:"due_at,omitzero"`
	// Error is the last error of a dead letter, if your token may see it.
	Error string `json:"error,omitzero"`
}

// Details is like [Client.Status] for one Channel, but has the job's attempts, its due time and the error of its dead letter.
// The result is nil if the Topic doesn't store the job.
func (c *Client) Details(ctx context.Context, topic, channel, id string) (*JobDetails, error) {
	return c.details(ctx, url.Values{"topic": {topic}, "channel": {channel}, "id": {id}})
}

// DetailsUnique is like [Client.Details], but names the job by its [UniqueID].
func (c *Client) DetailsUnique(ctx context.Context, topic, channel, uniqueID string) (*JobDetails, error) {
	if uniqueID == "" || len(uniqueID) > attributeBytes {
		return nil, errUniqueIDLength
	}
	return c.details(ctx, url.Values{"topic": {topic}, "channel": {channel}, "unique_id": {uniqueID}})
}

func (c *Client) details(ctx context.Context, query url.Values) (*JobDetails, error) {
	found, err := c.find(ctx, query)
	if err != nil || len(found.Channels) == 0 {
		return nil, err
	}
	fate := found.Channels[0]
	details := &JobDetails{ID: found.ID, State: fate.state(), Attempts: fate.Attempts, PublishedAt: timeOf(found.PublishedAtMs)}
	if details.State == StateDeferred {
		details.DueAt = timeOf(fate.DueAtMs)
	}
	if details.State != StateDeadLetter || fate.LetterID == "" {
		return details, nil
	}
	page, err := c.Failed(ctx, query.Get("topic"), query.Get("channel"), FailedOption{"id", fate.LetterID})
	switch requestError(err).Status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusConflict:
		return details, nil // Seeing a job's state takes less than listing dead letters.
	}
	if err != nil {
		return nil, err
	}
	if len(page.Jobs) > 0 {
		details.Error = page.Jobs[0].Error
	}
	return details, nil
}

func timeOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}
