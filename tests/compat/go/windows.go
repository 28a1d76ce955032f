package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/nsqio/go-nsq"
)

const publishesInFlight = 8

// publishWindows follows the orders of tests/cluster/refusals_test.py on its standard input.
func publishWindows() int {
	producers := map[string]*nsq.Producer{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		name, address := words[0], words[1]
		if producers[name] == nil {
			producer, err := nsq.NewProducer(address, nsq.NewConfig())
			if err != nil {
				fmt.Fprintln(os.Stderr, err)
				return 1
			}
			producer.SetLogger(quiet, nsq.LogLevelError)
			producers[name] = producer
		}
		messages := make(chan string, len(words))
		for _, message := range words[3:] {
			messages <- message
		}
		close(messages)
		for i := 0; i < publishesInFlight; i++ {
			go publishEach(producers[name], messages)
		}
	}
	return 0
}

func publishEach(producer *nsq.Producer, messages <-chan string) {
	for message := range messages {
		parts := strings.Split(message, ":")
		size, _ := strconv.Atoi(parts[2])
		body := parts[1]
		if size > len(body) {
			body += strings.Repeat(" ", size-len(body))
		}
		if err := producer.Publish(parts[0], []byte(body)); err != nil {
			fmt.Println(parts[1], "error", err)
		} else {
			fmt.Println(parts[1], "ok")
		}
	}
}
