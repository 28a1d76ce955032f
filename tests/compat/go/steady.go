package main

import (
	"fmt"
	"time"

	"github.com/nsqio/go-nsq"
)

// publishSteadily publishes numbered bodies with the default settings and no retry, until the process is ended. It prints each
// acknowledged body and each error, with the time since the last acknowledgement.
func publishSteadily(tcp, topic string) int {
	producer, err := nsq.NewProducer(tcp, over.applyTo(nsq.NewConfig()))
	if err != nil {
		fmt.Println(err)
		return 1
	}
	producer.SetLogger(quiet, nsq.LogLevelError)
	acknowledged := time.Now()
	for number := 0; ; number++ {
		body := fmt.Sprintf("%s.%d", topic, number)
		if err := producer.Publish(topic, []byte(body)); err != nil {
			fmt.Printf("error: %v (after %d ms)\n", err, time.Since(acknowledged).Milliseconds())
		} else {
			acknowledged = time.Now()
			fmt.Println(body)
		}
		time.Sleep(20 * time.Millisecond)
	}
}
