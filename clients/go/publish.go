package rustqueue

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"time"
)

// One request of PublishMany stays well below the limits of any Broker.
const (
	chunkBytes = 1 << 20
	chunkJobs  = 10_000
)

// PublishOption is an option of [Client.Publish].
type PublishOption struct{ delay time.Duration }

// Delay keeps the job from workers for that long. A negative delay means now, as for a job that is overdue.
func Delay(delay time.Duration) PublishOption { return PublishOption{delay} }

// Publish stores a job, and returns its ID once it's on disk.
func (c *Client) Publish(ctx context.Context, topic string, body []byte, options ...PublishOption) (string, error) {
	query := url.Values{"topic": {topic}}
	for _, option := range options {
		setDelay(query, option.delay)
	}
	ids, err := c.store(ctx, request{path: "/pub", query: query, body: body}, 1)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}

// PublishJSON is like [Client.Publish], but encodes the value as JSON.
func (c *Client) PublishJSON(ctx context.Context, topic string, value any, options ...PublishOption) (string, error) {
	body, err := json.Marshal(value)
	if err != nil {
		return "", fmt.Errorf("cannot encode the job: %w", err)
	}
	return c.Publish(ctx, topic, body, options...)
}

// PublishMany stores many jobs much faster than [Client.Publish], and returns their IDs in order.
//
// A large input takes several requests. If one fails, the IDs are those of the jobs that were already stored.
func (c *Client) PublishMany(ctx context.Context, topic string, bodies [][]byte) ([]string, error) {
	ids := make([]string, 0, len(bodies))
	query := url.Values{"topic": {topic}, "binary": {"true"}}
	for len(ids) < len(bodies) {
		chunk := firstChunk(bodies[len(ids):])
		stored, err := c.store(ctx, request{path: "/mpub", query: query, body: frame(chunk)}, len(chunk))
		if err != nil {
			return ids, err
		}
		ids = append(ids, stored...)
	}
	return ids, nil
}

// store publishes count jobs. The response names the first ID, and the others count up from it.
func (c *Client) store(ctx context.Context, r request, count int) ([]string, error) {
	reply, err := c.post(ctx, r)
	if err != nil {
		return nil, err
	}
	first, err := strconv.ParseUint(reply.header.Get("X-RustQueue-Message-Id"), 16, 64)
	if err != nil {
		return nil, c.transport.unexpected(fmt.Errorf("it has no message ID: %w", err))
	}
	ids := make([]string, count)
	for i := range ids {
		ids[i] = fmt.Sprintf("%016x", first+uint64(i))
	}
	return ids, nil
}

// setDelay rounds up, so that no job runs early.
func setDelay(query url.Values, delay time.Duration) {
	if delay > 0 {
		query.Set("defer", strconv.FormatInt((delay-1).Milliseconds()+1, 10))
	}
}

func firstChunk(bodies [][]byte) [][]byte {
	size := 0
	for i, body := range bodies {
		size += len(body)
		if i == chunkJobs || (i > 0 && size > chunkBytes) {
			return bodies[:i]
		}
	}
	return bodies
}

// frame returns the binary form of /mpub: a count, and then each body after its size.
func frame(bodies [][]byte) []byte {
	out := binary.BigEndian.AppendUint32(nil, uint32(len(bodies)))
	for _, body := range bodies {
		out = binary.BigEndian.AppendUint32(out, uint32(len(body)))
		out = append(out, body...)
	}
	return out
}
