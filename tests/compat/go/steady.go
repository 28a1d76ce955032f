package main

import (
	"fmt"
	"time"

	"github.com/nsqio/go-nsq"
)

// publishSteadily publishes numbered bodies with the default settings and no retry, until the process is ended. It prints each
// acknowledged body and each error.
func publishSteadily(tcp, topic string) int {
	producer, err := nsq.NewProducer(tcp, nsq.NewConfig())
	if err != nil {
		fmt.Println(err)
		return 1
	}
	producer.SetLogger(quiet, nsq.LogLevelError)
	for number := 0; ; number++ {
		body := fmt.Sprintf("%s.%d", topic, number)
		if err := producer.Publish(topic, []byte(body)); err != nil {
			fmt.Println("error:", err)
		} else {
			fmt.Println(body)
		}
		time.Sleep(20 * time.Millisecond)
	}
}
