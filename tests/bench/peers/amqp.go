package main

import (
	"context"

	amqp "github.com/rabbitmq/amqp091-go"
)

// RabbitMQ: a durable queue with publisher confirms. Kind "transient" is a classic queue whose messages are not persistent.
type rabbit struct{ address, kind string }

func (r rabbit) open() *amqp.Channel {
	return must(must(amqp.Dial("amqp://guest:guest@" + r.address)).Channel())
}

func (r rabbit) prepare() {
	arguments := amqp.Table{}
	if r.kind == "quorum" {
		arguments["x-queue-type"] = r.kind
	}
	must(r.open().QueueDeclare("bench", true, false, false, false, arguments))
}

func (r rabbit) publisher() func([]byte) {
	channel, mode := r.open(), amqp.Persistent
	if r.kind == "transient" {
		mode = amqp.Transient
	}
	check(channel.Confirm(false))
	return func(body []byte) {
		message := amqp.Publishing{DeliveryMode: mode, Body: body}
		if !must(channel.PublishWithDeferredConfirmWithContext(context.Background(), "", "bench", false, false, message)).Wait() {
			fail("a publish was not confirmed")
		}
	}
}

func (r rabbit) consumer() func(func([]byte)) {
	channel := r.open()
	check(channel.Qos(window, 0, false))
	return func(received func([]byte)) {
		for message := range must(channel.Consume("bench", "", false, false, false, false, nil)) {
			if message.DeliveryTag%(window/4) == 0 {
				check(message.Ack(true))
			}
			received(message.Body)
		}
		fail("the consumer was closed")
	}
}
