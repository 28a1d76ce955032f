package rustqueue

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/url"
	"os"
	"strings"
	"time"
)

const (
	defaultURL = "http://127.0.0.1:4151"
	// retryPeriod outlasts the minute for which the proxy may wait for a Broker.
	retryPeriod = 70 * time.Second
	// A new Topic has no Channel until a worker's receive reaches its Broker, so E_UNROUTED is retried for this long.
	unroutedPeriod = 5 * time.Second
)

// Config says where the queue is. All its fields are optional.
type Config struct {
	// URL is the HTTP address of the proxy, or of your only Broker. It defaults to RUSTQUEUE_URL, and then to
	// http://127.0.0.1:4151.
	URL string
	// Token is your user's token. It defaults to RUSTQUEUE_TOKEN.
	Token string
	// CAFile has the PEM certificates to trust for an https URL, instead of the system's. It defaults to
	// RUSTQUEUE_CA_FILE.
	CAFile string
	// Logger gets warnings about failed jobs, lost leases and outages. It defaults to the standard logger, and
	// slog.NewLogLogger makes one for log/slog.
	Logger *log.Logger
}

// Client is a connection to a queue. Make one and share it between goroutines. It needs no closing.
//
// Publishes and cancellations retry network errors and overload for 70 seconds, or until their context ends. A job can
// therefore be stored twice.
type Client struct {
	transport *transport
	logger    *logger
}

// New checks the configuration, but doesn't connect yet.
func New(config Config) (*Client, error) {
	transport, err := newTransport(
		firstOf(config.URL, os.Getenv("RUSTQUEUE_URL"), defaultURL),
		strings.TrimSpace(firstOf(config.Token, os.Getenv("RUSTQUEUE_TOKEN"))),
		firstOf(config.CAFile, os.Getenv("RUSTQUEUE_CA_FILE")),
	)
	if err != nil {
		return nil, err
	}
	return &Client{transport: transport, logger: newLogger(firstOf(config.Logger, log.Default()))}, nil
}

// URL returns the address that requests go to.
func (c *Client) URL() string { return c.transport.url }

// CancelResult is what [Client.Cancel] found.
type CancelResult string

const (
	// Cancelled means that the job won't be delivered again. A worker may already have started it.
	Cancelled CancelResult = "cancelled"
	// Finished means that the job has already run, or was already cancelled.
	Finished CancelResult = "finished"
	// DeadLetter means that the job is a dead letter, so a redrive would still run it.
	DeadLetter CancelResult = "dead_letter"
	// FinishedOrLetter means that the job is either finished or a dead letter.
	FinishedOrLetter CancelResult = "finished_or_letter"
	// Unknown means that the Topic doesn't store the job, which is normal a few minutes after it has finished.
	Unknown CancelResult = "unknown"
)

// CancelOption is an option of [Client.Cancel].
type CancelOption struct{ channel string }

// InChannel cancels the job in only one Channel. A user's token needs this.
func InChannel(channel string) CancelOption { return CancelOption{channel} }

// Cancel cancels a job in all Channels of its Topic, unless [InChannel] names one.
func (c *Client) Cancel(ctx context.Context, topic, id string, options ...CancelOption) (CancelResult, error) {
	query := url.Values{"topic": {topic}, "id": {id}}
	for _, option := range options {
		query.Set("channel", option.channel)
	}
	reply, err := c.post(ctx, request{path: "/topic/cancel", query: query})
	if requestError(err).Code == "E_MESSAGE_NOT_FOUND" {
		return Unknown, nil
	}
	if err != nil {
		return "", err
	}
	var body struct {
		Results []struct{ Result CancelResult }
	}
	if err := json.Unmarshal(reply.body, &body); err != nil {
		return "", c.transport.unexpected(err)
	}
	if len(body.Results) != 1 {
		return "", c.transport.unexpected(fmt.Errorf("it has %d results", len(body.Results)))
	}
	return body.Results[0].Result, nil
}

// post retries a request for as long as that may help.
func (c *Client) post(ctx context.Context, r request) (*response, error) {
	deadline := time.Now().Add(retryPeriod)
	unroutedUntil := time.Now().Add(unroutedPeriod)
	var backoff backoff
	for {
		r.timeout = time.Until(deadline)
		reply, err := c.transport.post(ctx, r)
		pause := backoff.next()
		failure := requestError(err)
		unrouted := failure.Code == "E_UNROUTED" && time.Now().Before(unroutedUntil)
		if !(failure.Retryable || unrouted) || ctx.Err() != nil || time.Until(deadline) <= pause {
			return reply, err
		}
		if !unrouted {
			c.logger.retrying(r.path, err)
		}
		if !sleep(ctx, pause) {
			failure.cause = ctx.Err()
			return nil, failure
		}
	}
}

// firstOf returns the first value that is set.
func firstOf[T comparable](values ...T) T {
	var zero T
	for _, value := range values {
		if value != zero {
			return value
		}
	}
	return zero
}

// least is the built-in min, which Go 1.19 lacks.
func least[T ~int | ~int64](a, b T) T {
	if a < b {
		return a
	}
	return b
}
