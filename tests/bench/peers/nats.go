package main

import (
	"bytes"
	"fmt"
	"os"
	"sync/atomic"
)

// JetStream: a stream in files, and a durable consumer that is pulled from and acknowledged message by message.
type nats string

type natsConnection struct {
	*wire
	inbox string
}

var inboxes atomic.Int64

func (address nats) open() natsConnection {
	c := natsConnection{dial(string(address)), fmt.Sprintf("inbox.%d.%d", os.Getpid(), inboxes.Add(1))}
	c.expect("INFO")
	c.say("CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\nSUB %s 1\r\n", c.inbox)
	return c
}

func (c natsConnection) send(subject string, body []byte) {
	c.say("PUB %s %s %d\r\n%s\r\n", subject, c.inbox, len(body), body)
}

// The next message, acknowledged if it asks for that.
func (c natsConnection) next() []byte {
	for {
		switch words := bytes.Fields(c.line()); string(words[0]) {
		case "MSG":
			if len(words) == 5 {
				c.say("PUB %s 0\r\n\r\n", words[3])
			}
			return c.block(words[len(words)-1])
		case "PING":
			c.say("PONG\r\n")
		case "INFO":
		default:
			fail("%s", words)
		}
	}
}

func (c natsConnection) request(subject string, body []byte) {
	c.send(subject, body)
	if answer := c.next(); bytes.Contains(answer, []byte(`"error"`)) {
		fail("%s", answer)
	}
}

func (address nats) prepare() {
	c := address.open()
	c.request("$JS.API.STREAM.CREATE.bench", []byte(`{"name":"bench","subjects":["bench"],"storage":"file"}`))
	c.request("$JS.API.CONSUMER.CREATE.bench.c",
		[]byte(`{"stream_name":"bench","config":{"durable_name":"c","ack_policy":"explicit","max_ack_pending":-1}}`))
}

func (address nats) publisher() func([]byte) {
	c := address.open()
	return func(body []byte) { c.request("bench", body) }
}

func (address nats) consumer() func(func([]byte)) {
	c := address.open()
	pull := func() { c.send("$JS.API.CONSUMER.MSG.NEXT.bench.c", fmt.Append(nil, window/2)) }
	return func(received func([]byte)) {
		for pull(); ; {
			pull()
			for i := 0; i < window/2; i++ {
				received(c.next())
			}
		}
	}
}
