package main

import (
	"bytes"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/nsqio/go-nsq"
)

// handler prints "SERIAL TOPIC TIME" for each message that it finishes.
func handler(topic string) nsq.HandlerFunc {
	return func(m *nsq.Message) error {
		words := bytes.SplitN(m.Body, []byte(" "), 3)
		if retry := number(string(words[1])); retry > 0 && m.Attempts == 1 {
			m.RequeueWithoutBackoff(duration(retry / 1e3))
		} else {
			fmt.Printf("%s %s %.6f\n", words[0], topic, now())
		}
		return nil
	}
}

// consume runs one consumer for each Topic until SIGTERM.
func consume(address string, reconnectSeconds float64, channel string, topics []string) {
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	config := nsq.NewConfig()
	if wait := duration(reconnectSeconds); wait < config.LookupdPollInterval {
		config.LookupdPollInterval = wait
	}
	var consumers []*nsq.Consumer
	for _, topic := range topics {
		consumer, err := nsq.NewConsumer(topic, channel, config)
		need(err)
		consumer.SetLogger(nil, nsq.LogLevelError)
		consumer.AddHandler(handler(topic))
		need(consumer.ConnectToNSQD(address))
		consumers = append(consumers, consumer)
	}
	<-ended
	for _, consumer := range consumers {
		consumer.Stop()
		<-consumer.StopChan
	}
}
