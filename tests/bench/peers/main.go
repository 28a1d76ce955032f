// The load of tests/bench/peers.py: the same three works in five protocols, against a server on this machine.
//
//	peers -protocol nsq|nats|amqp|redis|beanstalk -port P -work prepare|publish|consume|latency
//
// Prints one JSON object. Any refusal, a body of another length, or a minute over its time ends it with status 1.
package main

import (
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"
)

const (
	bodyBytes = 1024
	window    = 256 // messages that a consumer may hold unacknowledged
	patience  = time.Minute
)

// A queue named "bench" in one protocol. Each call makes a connection of its own.
type queue interface {
	prepare()
	// publisher returns a function that comes back when the server has acknowledged the body.
	publisher() func(body []byte)
	// consumer returns a function that receives and acknowledges for ever.
	consumer() func(received func(body []byte))
}

type result struct {
	Messages int64   `json:"messages"`
	Seconds  float64 `json:"seconds"`
	P50      int64   `json:"p50_us,omitempty"`
	P99      int64   `json:"p99_us,omitempty"`
}

func fail(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "Error: "+format+"\n", args...)
	os.Exit(1)
}

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Each client sends its next message when the last one was acknowledged.
func publish(q queue, clients int, length time.Duration) result {
	senders := make([]func([]byte), clients)
	for i := range senders {
		senders[i] = q.publisher()
	}
	var sent atomic.Int64
	var all sync.WaitGroup
	start := time.Now()
	for _, send := range senders {
		all.Add(1)
		go func(send func([]byte)) {
			defer all.Done()
			for body := make([]byte, bodyBytes); time.Since(start) < length; sent.Add(1) {
				send(body)
			}
		}(send)
	}
	all.Wait()
	return result{Messages: sent.Load(), Seconds: time.Since(start).Seconds()}
}

func consume(q queue, clients int, count int64) result {
	receivers := make([]func(func([]byte)), clients)
	for i := range receivers {
		receivers[i] = q.consumer()
	}
	// The clock stops before the last windows: a server may hold back what does not fill its buffer.
	timed := count - int64(clients*window)
	if timed < 1 {
		timed = count
	}
	var got atomic.Int64
	took, whole := make(chan time.Duration, 1), make(chan bool, 1)
	start := time.Now()
	for _, receive := range receivers {
		go receive(func(body []byte) {
			if len(body) != bodyBytes {
				fail("a body of %d bytes", len(body))
			}
			number := got.Add(1)
			if number == timed {
				took <- time.Since(start)
			}
			if number == count {
				whole <- true
			}
		})
	}
	<-whole
	return result{Messages: timed, Seconds: (<-took).Seconds()}
}

// From the publish to the consumer, at 100 messages a second.
func latency(q queue, length time.Duration) result {
	const interval = 10 * time.Millisecond
	delays := make([]int64, length/interval)
	arrivals := make(chan time.Duration, len(delays))
	send, start := q.publisher(), time.Now()
	go q.consumer()(func(body []byte) {
		// Without a time it is of an earlier work, whose last acknowledgements were cut off.
		if sent := binary.BigEndian.Uint64(body); sent != 0 {
			arrivals <- time.Since(start) - time.Duration(sent)
		}
	})
	body, ticks := make([]byte, bodyBytes), time.NewTicker(interval)
	for range delays {
		<-ticks.C
		binary.BigEndian.PutUint64(body, uint64(time.Since(start)))
		send(body)
	}
	for i := range delays {
		delays[i] = (<-arrivals).Microseconds()
	}
	sort.Slice(delays, func(a, b int) bool { return delays[a] < delays[b] })
	return result{int64(len(delays)), time.Since(start).Seconds(), delays[len(delays)/2], delays[len(delays)*99/100]}
}

func main() {
	protocol, work := flag.String("protocol", "nsq", "what the server speaks"), flag.String("work", "", "what to do")
	port, clients := flag.Int("port", 0, "on 127.0.0.1"), flag.Int("clients", 1, "connections")
	length, count := flag.Duration("for", time.Second, "of publish and latency"), flag.Int64("count", 1, "of consume")
	kind := flag.String("kind", "", "of an AMQP queue: quorum, classic or transient")
	flag.Parse()
	address := fmt.Sprintf("127.0.0.1:%d", *port)
	q, known := map[string]queue{"nsq": nsq(address), "nats": nats(address), "amqp": rabbit{address, *kind},
		"redis": redis(address), "beanstalk": beanstalk(address)}[*protocol]
	if !known {
		fail("no protocol %q", *protocol)
	}
	time.AfterFunc(*length+patience, func() { fail("%s did not end within %v", *work, *length+patience) })
	var done result
	switch *work {
	case "prepare":
		q.prepare()
	case "publish":
		done = publish(q, *clients, *length)
	case "consume":
		done = consume(q, *clients, *count)
	case "latency":
		done = latency(q, *length)
	default:
		fail("no work %q", *work)
	}
	check(json.NewEncoder(os.Stdout).Encode(done))
}
