package main

import (
	"fmt"
	"time"

	"github.com/nsqio/go-nsq"
)

// consumeByLookup asks a nsqlookupd for the Topic's producers every second and prints what comes, a body a line, until `count`
// different ones did; the line before them says that it has asked. With a count of 0 it goes on until it is ended.
func consumeByLookup(lookup, topic string, count int) int {
	c := over.applyTo(nsq.NewConfig())
	c.LookupdPollInterval = time.Second
	c.MaxInFlight = 10
	consumer, err := nsq.NewConsumer(topic, "go", c)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	consumer.SetLogger(quiet, nsq.LogLevelError)
	bodies := make(chan string, count)
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		bodies <- string(m.Body)
		return nil
	}))
	if err := consumer.ConnectToNSQLookupd(lookup); err != nil {
		fmt.Println(err)
		return 1
	}
	fmt.Println("asking")
	var late <-chan time.Time
	if count > 0 {
		late = time.After(3 * patience)
	}
	seen := map[string]bool{}
	for count == 0 || len(seen) < count {
		select {
		case body := <-bodies:
			fmt.Println(body)
			if count > 0 {
				seen[body] = true
			}
		case <-late:
			fmt.Printf("%d of %d messages\n", len(seen), count)
			return 1
		}
	}
	consumer.Stop()
	<-consumer.StopChan
	return 0
}
