package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/nsqio/go-nsq"
)

// handler prints "SERIAL TOPIC TIME" for each message that it finishes.
func handler(out io.Writer, topic string) nsq.HandlerFunc {
	return func(m *nsq.Message) error {
		words := bytes.SplitN(m.Body, []byte(" "), 3)
		if retry := number(string(words[1])); retry > 0 && m.Attempts == 1 {
			m.RequeueWithoutBackoff(duration(retry / 1e3))
		} else {
			fmt.Fprintf(out, "%s %s %.6f\n", words[0], topic, now())
		}
		return nil
	}
}

// consume keeps the defaults of go-nsq, but may reconnect sooner.
func consume(address string, reconnectSeconds float64, channel string, topics []string) {
	config := nsq.NewConfig()
	if wait := duration(reconnectSeconds); wait < config.LookupdPollInterval {
		config.LookupdPollInterval = wait
	}
	run(os.Stdout, config, address, channel, topics...)
}

// backlog buffers its lines, because a write for each message would limit its rate.
func backlog(address string, maxInFlight int, channel, topic string) {
	config := nsq.NewConfig()
	config.MaxInFlight = maxInFlight
	out := bufio.NewWriter(os.Stdout)
	run(out, config, address, channel, topic)
	need(out.Flush())
}

// run runs one consumer for each Topic until SIGTERM.
func run(out io.Writer, config *nsq.Config, address, channel string, topics ...string) {
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	var consumers []*nsq.Consumer
	for _, topic := range topics {
		consumer, err := nsq.NewConsumer(topic, channel, config)
		need(err)
		consumer.SetLogger(nil, nsq.LogLevelError)
		consumer.AddHandler(handler(out, topic))
		need(consumer.ConnectToNSQD(address))
		consumers = append(consumers, consumer)
	}
	<-ended
	for _, consumer := range consumers {
		consumer.Stop()
		<-consumer.StopChan
	}
}
