package rustqueue

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// CancelResult is what [Client.Cancel] found.
type CancelResult string

const (
	// Cancelled means that the job won't be delivered again. A worker may already have started it.
	Cancelled CancelResult = "cancelled"
	// Finished means that the job has already run, or was already cancelled.
	Finished CancelResult = "finished"
	// Discarded means that the job was emptied, purged or dropped, or expired, before a worker finished it.
	Discarded CancelResult = "discarded"
	// FinishedOrDiscarded means that the job is over, and the Broker has no record of whether it ran.
	FinishedOrDiscarded CancelResult = "finished_or_discarded"
	// Skipped means that no Channel has the job, so it won't run.
	Skipped CancelResult = "skipped"
	// DeadLetter means that the job is a dead letter, so a redrive would still run it.
	DeadLetter CancelResult = "dead_letter"
	// FinishedOrLetter means that the job is either finished or a dead letter.
	FinishedOrLetter CancelResult = "finished_or_letter"
	// Unknown means that the Topic doesn't store the job, which is normal a few minutes after it has finished.
	Unknown CancelResult = "unknown"
)

// JobState is what one Channel has done with a job, or with its latest copy if it was redriven.
type JobState string

const (
	// StateWaiting means that the job waits for a worker.
	StateWaiting JobState = "waiting"
	// StateDeferred means that it waits for its delay or its next retry.
	StateDeferred JobState = "deferred"
	// StateInFlight means that a worker has it.
	StateInFlight JobState = "in_flight"
	// StateFinished means that it has run.
	StateFinished JobState = "finished"
	// StateDiscarded means that it was emptied, purged or dropped, or expired, before a worker finished it.
	StateDiscarded JobState = "discarded"
	// StateFinishedOrDiscarded means that it is over, and the Broker has no record of whether it ran.
	StateFinishedOrDiscarded JobState = "finished_or_discarded"
	// StateCancelled means that it was cancelled, although a worker that already had it may have completed it.
	StateCancelled JobState = "cancelled"
	// StateDeadLetter means that it has failed.
	StateDeadLetter JobState = "dead_letter"
	// StateLetterRemoved means that it has failed, and its dead letter was purged or consumed.
	StateLetterRemoved JobState = "letter_removed"
	// StateFinishedOrLetter means that it is over, and the Broker can no longer tell whether it failed.
	StateFinishedOrLetter JobState = "finished_or_letter"
	// StateSkipped means that it was never meant for this Channel, which started later.
	StateSkipped JobState = "skipped"
)

// CancelOption is an option of [Client.Cancel], [Client.Status] and their variants.
type CancelOption struct{ channel string }

// InChannel limits the call to one Channel. A user's token needs this.
func InChannel(channel string) CancelOption { return CancelOption{channel} }

// Cancel cancels a job in all Channels of its Topic, unless [InChannel] names one.
func (c *Client) Cancel(ctx context.Context, topic, id string, options ...CancelOption) (CancelResult, error) {
	return c.cancel(ctx, about(topic, "id", id, options))
}

// CancelUnique is like [Client.Cancel], but names the job by its [UniqueID]. Without [InChannel], it frees that ID at once.
func (c *Client) CancelUnique(ctx context.Context, topic, uniqueID string, options ...CancelOption) (CancelResult, error) {
	if uniqueID == "" || len(uniqueID) > attributeBytes {
		return "", errUniqueIDLength
	}
	return c.cancel(ctx, about(topic, "unique_id", uniqueID, options))
}

func (c *Client) cancel(ctx context.Context, query url.Values) (CancelResult, error) {
	var body struct {
		Results []struct{ Result CancelResult }
	}
	err := c.ask(ctx, request{path: "/topic/cancel", query: query}, &body)
	switch {
	case isUnknownJob(err):
		return Unknown, nil
	case err != nil:
		return "", err
	case len(body.Results) != 1:
		return "", c.transport.unexpected(fmt.Errorf("it has %d results", len(body.Results)))
	default:
		return body.Results[0].Result, nil
	}
}

// Status returns a job's state in each Channel of its Topic, unless [InChannel] names one.
//
// The result is empty if the Topic doesn't store the job, which is normal a few minutes after it has finished. While the
// Topic has no Channel, the state is under the name "". An unknown Topic or Channel is an error.
func (c *Client) Status(ctx context.Context, topic, id string, options ...CancelOption) (map[string]JobState, error) {
	return c.status(ctx, about(topic, "id", id, options))
}

// StatusUnique is like [Client.Status], but names the job by its [UniqueID].
func (c *Client) StatusUnique(ctx context.Context, topic, uniqueID string, options ...CancelOption) (map[string]JobState, error) {
	if uniqueID == "" || len(uniqueID) > attributeBytes {
		return nil, errUniqueIDLength
	}
	return c.status(ctx, about(topic, "unique_id", uniqueID, options))
}

func (c *Client) status(ctx context.Context, query url.Values) (map[string]JobState, error) {
	found, err := c.find(ctx, query)
	if err != nil {
		return nil, err
	}
	states := map[string]JobState{}
	for _, each := range found.Channels {
		states[each.Channel] = each.state()
	}
	return states, nil
}

// whereabouts has no Channels if the Topic doesn't store the job.
type whereabouts struct {
	ID, Status    string
	PublishedAtMs int64 `json:"published_at_ms"`
	Channels      []fate
}

type fate struct {
	Channel       string
	State         JobState
	RedrivenState JobState `json:"redriven_state"`
	Cancelled     bool
	Attempts      int
	DueAtMs       int64  `json:"due_at_ms"`
	LetterID      string `json:"letter_id"`
}

func (f fate) state() JobState {
	if f.Cancelled {
		return StateCancelled
	}
	return firstOf(f.RedrivenState, f.State)
}

func (c *Client) find(ctx context.Context, query url.Values) (found whereabouts, err error) {
	if err := c.ask(ctx, request{method: http.MethodGet, path: "/v1/find", query: query}, &found); err != nil && !isUnknownJob(err) {
		return found, err
	}
	if found.Status == "elsewhere" {
		return found, &Error{message: "the job is on a Broker that this URL doesn't reach. Use the URL of its cluster's proxy"}
	}
	return found, nil
}

func isUnknownJob(err error) bool { return requestError(err).Code == "E_MESSAGE_NOT_FOUND" }

func about(topic, parameter, id string, options []CancelOption) url.Values {
	query := url.Values{"topic": {topic}, parameter: {id}}
	for _, option := range options {
		query.Set("channel", option.channel)
	}
	return query
}

// ask decodes the JSON of the response into body.
func (c *Client) ask(ctx context.Context, r request, body any) error {
	call := &pending{topic: r.query.Get("topic"), request: func() request { return r }}
	if err := c.sender.send(ctx, call); err != nil {
		return err
	}
	if err := call.reply.decode(body); err != nil {
		return c.transport.unexpected(err)
	}
	return nil
}
