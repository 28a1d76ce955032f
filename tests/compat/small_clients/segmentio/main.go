// segmentio/nsq-go, with the command line that small_clients_test.py describes.
package main

import (
	"fmt"
	"log"
	"os"

	nsq "github.com/segmentio/nsq-go"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func consume(address, topic string, fails bool) {
	consumer, err := nsq.StartConsumer(nsq.ConsumerConfig{Address: address, Topic: topic, Channel: "work"})
	check(err)
	for message := range consumer.Messages() {
		fmt.Printf("attempt %d: %s\n", message.Attempts, message.Body)
		if message.Attempts == 1 || fails {
			message.Requeue(0)
		} else {
			message.Finish()
		}
	}
}

func publish(address, topic string, bodies [][]byte) {
	producer, err := nsq.StartProducer(nsq.ProducerConfig{Address: address, Topic: topic})
	check(err)
	defer producer.Stop()
	for _, body := range bodies {
		check(producer.Publish(body))
	}
}

// The Producer of this version has no batches, so an application sends the library's MPub command itself.
func batch(address, topic string, bodies [][]byte) {
	conn, err := nsq.Dial(address)
	check(err)
	defer conn.Close()
	last := len(bodies) - 1
	for _, command := range []nsq.Command{
		nsq.MPub{Topic: topic, Messages: bodies[:last]},
		nsq.Pub{Topic: topic, Message: bodies[last]},
	} {
		check(conn.WriteCommand(command))
		frame, err := conn.ReadFrame()
		check(err)
		if frame != nsq.OK {
			log.Fatalf("%s: %v", command.Name(), frame)
		}
	}
}

func main() {
	mode, address, topic := os.Args[1], os.Args[2], os.Args[3]
	var bodies [][]byte
	for _, word := range os.Args[4:] {
		bodies = append(bodies, []byte(word))
	}
	switch mode {
	case "publish":
		publish(address, topic, bodies)
	case "batch":
		batch(address, topic, bodies)
	case "consume", "fail":
		consume(address, topic, mode == "fail")
	}
}
