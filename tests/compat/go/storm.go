package main

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nsqio/go-nsq"
)

// publishInStorm starts producers with the default settings at the same moment. Each has one message, which it offers ten times a
// second until it is acknowledged or patience ends. It prints how many have published, the failed publishes, and the seconds.
func publishInStorm(tcp, topic string, count int) int {
	producers := make([]*nsq.Producer, count)
	for i := range producers {
		producer, err := nsq.NewProducer(tcp, over.applyTo(nsq.NewConfig()))
		if err != nil {
			fmt.Println(err)
			return 1
		}
		producer.SetLogger(quiet, nsq.LogLevelError)
		producers[i] = producer
	}
	var published, failed atomic.Int64
	var wait sync.WaitGroup
	began := time.Now()
	for _, producer := range producers {
		wait.Add(1)
		go func(producer *nsq.Producer) {
			defer wait.Done()
			for time.Since(began) < patience {
				if producer.Publish(topic, []byte("m")) == nil {
					published.Add(1)
					return
				}
				failed.Add(1)
				time.Sleep(100 * time.Millisecond)
			}
		}(producer)
	}
	wait.Wait()
	fmt.Printf("%d %d %.3f\n", published.Load(), failed.Load(), time.Since(began).Seconds())
	return 0
}
