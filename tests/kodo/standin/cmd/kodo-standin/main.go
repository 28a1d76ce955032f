// A program that uses a queue as Kodo does, with go-nsq. Results go to standard output, one a line.
//
//	publish   publishes numbered bodies and prints "BODY NODE" for each acknowledged one
//	consume   prints each body, or "sha256:HEX" for a long one, and requeues every 50th message once
//	watch     polls the Channel's counters and prints "DECREASED ..." if one goes down
//	large     publishes one message of Kodo's maximum size and prints a JSON object; ADDRESS... replace discovery's nodes
//	session   publishes to ADDRESS... as each line of standard input says, and prints a JSON object for each
//	cleanup   tries to delete the Channel and prints the outcome
//	reach     prints "ADDRESS open" or "ADDRESS closed" for each ADDRESS
//
// The first three end after --duration.
package main

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"net"
	"os"
	"sync"
	"time"

	"example.invalid/kodo/config"
	"example.invalid/kodo/nsq"
	gonsq "github.com/nsqio/go-nsq"
)

var (
	lookup       = flag.String("lookup", "rustqueue-discovery:4161", "address of discovery")
	topic        = flag.String("topic", "events", "Topic")
	channel      = flag.String("channel", "workers", "Channel")
	duration     = flag.Duration("duration", time.Hour, "when publish, consume and watch end")
	count        = flag.Int("count", 1<<30, "messages after which publish ends")
	pause        = flag.Duration("pause", 50*time.Millisecond, "between two publishes")
	writeTimeout = flag.Duration("write-timeout", 3*time.Second, "deadline for writing one message")
	delay        = flag.Duration("delay", 0, "makes large send a DPUB")
	fill         = flag.Bool("fill-first", false, "makes large use up the in-flight budget of the first ADDRESS beforehand")
)

const refreshInterval = 300 * time.Second

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func publish() {
	pool := nsq.Pool{WriteTimeout: *writeTimeout}
	check(pool.Refresh())
	started := time.Now()
	refreshed := started
	for i := 0; i < *count && time.Since(started) < *duration; i++ {
		if time.Since(refreshed) >= refreshInterval {
			refreshed = time.Now()
			if err := pool.Refresh(); err != nil {
				log.Print("refresh failed: ", err)
			}
		}
		body := fmt.Sprintf("%d.%d", started.UnixNano(), i)
		if node, err := pool.Publish(i, *topic, []byte(body), 0); err != nil {
			log.Print("publish failed: ", err)
		} else {
			fmt.Println(body, node)
		}
		time.Sleep(*pause)
	}
}

func consume() {
	settings := gonsq.NewConfig()
	settings.MaxInFlight = 200
	consumer, err := gonsq.NewConsumer(*topic, *channel, settings)
	check(err)
	consumer.SetLogger(log.Default(), gonsq.LogLevelWarning)
	seen := 0
	consumer.AddHandler(gonsq.HandlerFunc(func(message *gonsq.Message) error {
		if seen++; seen%50 == 0 && message.Attempts == 1 {
			message.RequeueWithoutBackoff(0)
		} else if len(message.Body) > 64 {
			fmt.Printf("sha256:%x\n", sha256.Sum256(message.Body))
		} else {
			fmt.Println(string(message.Body))
		}
		return nil
	}))
	check(consumer.ConnectToNSQLookupd(*lookup))
	time.Sleep(*duration)
}

// Kodo derives rates from successive sums. A sum counts only if three nodes answered.
func watch() {
	admin := nsq.NewNsqAdmin("", 5*time.Second)
	var last nsq.ChannelStats
	for end := time.Now().Add(*duration); time.Now().Before(end); time.Sleep(time.Second) {
		now, err := admin.GetChannelStats(*topic, *channel)
		if err != nil || now.NodesAsked != 3 {
			continue
		}
		if now.MessageCount < last.MessageCount || now.RequeueCount < last.RequeueCount || now.TimeoutCount < last.TimeoutCount {
			fmt.Printf("DECREASED from %+v to %+v\n", last, *now)
		} else {
			fmt.Println(now.MessageCount, now.RequeueCount, now.TimeoutCount)
		}
		last = *now
	}
}

// Starts five publishes of 100 MiB and does not finish them, which leaves 12 MiB of a Gateway's budget. Each body is started
// with more bytes than socket buffers hold, so the Gateway has reserved its size when the write returns.
func fillBudget(address string) (held []net.Conn) {
	for len(held) < 5 {
		connection, err := net.DialTimeout("tcp", address, 3*time.Second)
		check(err)
		check(connection.SetDeadline(time.Now().Add(time.Minute)))
		_, err = connection.Write(append([]byte("  V2PUB unfinished\n\x06\x40\x00\x00"), make([]byte, 16<<20)...))
		check(err)
		held = append(held, connection)
	}
	return held
}

func large() {
	pool := nsq.Pool{WriteTimeout: *writeTimeout}
	if flag.NArg() == 0 {
		check(pool.Refresh())
	} else {
		check(pool.SetNodes(flag.Args()))
	}
	body := make([]byte, config.MaxMessageSize)
	rand.New(rand.NewSource(time.Now().UnixNano())).Read(body)
	if *fill {
		for _, connection := range fillBudget(flag.Arg(0)) {
			defer connection.Close()
		}
	}
	started := time.Now()
	node, err := pool.Publish(0, *topic, body, *delay)
	check(err)
	seconds := time.Since(started).Seconds()
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{
		"body": fmt.Sprintf("sha256:%x", sha256.Sum256(body)), "bytes": len(body), "node": node, "failovers": pool.Failovers, "seconds": seconds}))
}

func cleanup() {
	deleted, err := nsq.NewNsqAdmin("", 5*time.Second).DeleteChannels(*topic, []string{*channel})
	fmt.Println("deleted", len(deleted), "error", err)
}

func reach() {
	var dials sync.WaitGroup
	for _, address := range flag.Args() {
		dials.Add(1)
		go func(address string) {
			defer dials.Done()
			if connection, err := net.DialTimeout("tcp", address, 3*time.Second); err != nil {
				fmt.Println(address, "closed")
			} else {
				connection.Close()
				fmt.Println(address, "open")
			}
		}(address)
	}
	dials.Wait()
}

func main() {
	commands := map[string]func(){"publish": publish, "consume": consume, "watch": watch, "large": large, "session": session, "cleanup": cleanup, "reach": reach}
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		log.Fatal("usage: kodo-standin publish|consume|watch|large|session|cleanup|reach [FLAGS] [ADDRESS...]")
	}
	check(flag.CommandLine.Parse(os.Args[2:]))
	config.C.NSQ.Lookupd = "http://" + *lookup
	commands[os.Args[1]]()
}
