package rustqueue

// The requests that publish jobs, and what their responses mean.

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"
)

// With its framing, a request fits the default limit of nginx, and stays well below those of a Broker.
const (
	requestBytes   = 1 << 20
	requestJobs    = 10_000
	headerBytes    = 8
	attributeBytes = 128
)

func (m *Message) isPlain() bool     { return m.Key == "" && m.Traceparent == "" && m.UniqueID == "" }
func (m *Message) hasUniqueID() bool { return m.UniqueID != "" }

// framedBytes counts a unique ID's length byte too, because a neighbour in the request may have one.
func (m *Message) framedBytes() int {
	return 7 + len(m.Key) + len(m.Traceparent) + len(m.UniqueID) + len(m.Body)
}

// setDelay rounds up, so that no job runs early.
func setDelay(query url.Values, delay time.Duration) {
	if delay > 0 {
		query.Set("defer", strconv.FormatInt((delay-1).Milliseconds()+1, 10))
	}
}

// room counts what a request holds.
type room struct{ jobs, bytes int }

// takes adds the job if it fits, which the first one always does.
func (r *room) takes(job *Message) bool {
	if r.jobs == requestJobs || (r.jobs > 0 && headerBytes+r.bytes+job.framedBytes() > requestBytes) {
		return false
	}
	r.jobs++
	r.bytes += job.framedBytes()
	return true
}

// publishRequest copies the bodies, because a caller whose context has ended may reuse its own.
//
// Even a single job has its key and its unique ID in the body. URLs end up in logs, and an old Broker would ignore a unique ID
// in the query, whereas it refuses this form.
func publishRequest(topic string, jobs []*Message, options PublishOption) request {
	r := request{path: "/mpub", query: url.Values{"topic": {topic}}, id: rand.Text(), jobs: len(jobs)}
	setDelay(r.query, options.delay)
	switch {
	case len(jobs) == 1 && jobs[0].isPlain():
		r.path, r.body = "/pub", bytes.Clone(jobs[0].Body)
	case slices.ContainsFunc(jobs, (*Message).hasUniqueID):
		r.query.Set("binary", "unique")
		r.body = frame(jobs, true)
	default:
		r.query.Set("binary", "attributes")
		r.body = frame(jobs, false)
	}
	if options.replaces {
		r.query.Set("replace", "true")
	}
	return r
}

func (r request) publishesUniqueIDs() bool { return r.query.Get("binary") == "unique" }

func frame(jobs []*Message, withUniqueIDs bool) []byte {
	size := headerBytes
	for _, job := range jobs {
		size += job.framedBytes()
	}
	out := binary.BigEndian.AppendUint32(make([]byte, 4, size), uint32(len(jobs)))
	for _, job := range jobs {
		start := len(out)
		out = append(out, 0, 0, 0, 0)
		out = append(append(out, byte(len(job.Key))), job.Key...)
		out = append(append(out, byte(len(job.Traceparent))), job.Traceparent...)
		if withUniqueIDs {
			out = append(append(out, byte(len(job.UniqueID))), job.UniqueID...)
		}
		out = append(out, job.Body...)
		binary.BigEndian.PutUint32(out[start:], uint32(len(out)-start-4))
	}
	return out
}

// storedJobs is the response to a publish. Without unique IDs, it names the first ID, and the others count up from it.
type storedJobs struct {
	first      uint64
	IDs        []string
	Duplicates []int // indexes, in ascending order
}

type storedJob struct {
	id          string
	isDuplicate bool
}

func readStored(r request, reply *response) (stored storedJobs, err error) {
	if !r.publishesUniqueIDs() {
		if stored.first, err = strconv.ParseUint(reply.header.Get("X-Rustqueue-Message-Id"), 16, 64); err != nil {
			return stored, fmt.Errorf("it has no message ID: %w", err)
		}
		return stored, nil
	}
	if err = reply.decode(&stored); err == nil && len(stored.IDs) != r.jobs {
		err = fmt.Errorf("it has %d IDs for %d jobs", len(stored.IDs), r.jobs)
	}
	return stored, err
}

func (s *storedJobs) job(index int) storedJob {
	if s.IDs == nil {
		var id [8]byte
		binary.BigEndian.PutUint64(id[:], s.first+uint64(index))
		return storedJob{id: hex.EncodeToString(id[:])}
	}
	_, isDuplicate := slices.BinarySearch(s.Duplicates, index)
	return storedJob{s.IDs[index], isDuplicate}
}
