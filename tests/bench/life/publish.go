package main

import (
	"bufio"
	"fmt"
	"math"
	"math/rand"
	"os"
	"runtime/debug"
	"sort"
	"syscall"

	"github.com/nsqio/go-nsq"
)

const (
	producers           = 8
	smallest, largest   = 100.0, 8192.0
	deferredShare       = 0.01
	retriedShare        = 0.01
	weightOfAQuietTopic = 1.0 / 20000 // at 1,000 messages per second, one in about two minutes: longer than the bootstrap window
)

type message struct {
	serial, topic, size     int
	scheduled, delay, retry float64
}

// weights are cumulative. The n-th Topic has 1/n of the first one's traffic, and the second half is quiet.
func weights(topics int) []float64 {
	sums, sum := make([]float64, topics), 0.0
	for i := range sums {
		if i < topics/2 {
			sum += 1 / float64(i+1)
		} else {
			sum += weightOfAQuietTopic
		}
		sums[i] = sum
	}
	return sums
}

// send waits for no answer, and never repeats a publish.
func send(producer *nsq.Producer, queue <-chan message, answers chan *nsq.ProducerTransaction) {
	for m := range queue {
		topic, body := fmt.Sprint("t", m.topic), make([]byte, m.size)
		copy(body, fmt.Sprintf("%d %.0f ", m.serial, m.retry*1e3))
		var err error
		if m.delay > 0 {
			err = producer.DeferredPublishAsync(topic, duration(m.delay), body, answers, m)
		} else {
			err = producer.PublishAsync(topic, body, answers, m)
		}
		if err != nil {
			answers <- &nsq.ProducerTransaction{Error: err, Args: []interface{}{m}}
		}
	}
}

func schedule(queues []chan message, topics, count int, rate, longestDelay float64) {
	random, sums, start := rand.New(rand.NewSource(1)), weights(topics), now()
	for serial := 0; serial < count; serial++ {
		m := message{serial: serial, topic: sort.SearchFloat64s(sums, random.Float64()*sums[topics-1]),
			size: int(smallest * math.Pow(largest/smallest, random.Float64())), scheduled: start + float64(serial)/rate}
		if fate, wait := random.Float64(), longestDelay*(0.1+0.9*random.Float64()); fate < deferredShare {
			m.delay = wait
		} else if fate < deferredShare+retriedShare {
			m.retry = wait
		}
		// time.Sleep is up to 1 ms late, which is as long as a commit.
		for left := m.scheduled - now(); left > 0; left = m.scheduled - now() {
			wait := syscall.NsecToTimespec(int64(duration(left)))
			syscall.Nanosleep(&wait, nil)
		}
		queues[serial%len(queues)] <- m
	}
}

// publish prints "SERIAL TOPIC SCHEDULED ANSWERED DELAY ANSWER" for each message. The answer is OK or an error.
func publish(address string, topics int, rate, seconds, longestDelay float64) {
	debug.SetGCPercent(400)
	count := int(rate * seconds)
	answers, queues := make(chan *nsq.ProducerTransaction, 4096), make([]chan message, producers)
	for i := range queues {
		producer, err := nsq.NewProducer(address, nsq.NewConfig())
		need(err)
		producer.SetLogger(nil, nsq.LogLevelError)
		need(producer.Ping())
		queues[i] = make(chan message, count/producers+1)
		go send(producer, queues[i], answers)
	}
	go schedule(queues, topics, count, rate, longestDelay)
	out := bufio.NewWriter(os.Stdout)
	for i := 0; i < count; i++ {
		answer, text := <-answers, "OK"
		if answer.Error != nil {
			text = fmt.Sprintf("%q", answer.Error)
		}
		m := answer.Args[0].(message)
		fmt.Fprintf(out, "%d t%d %.6f %.6f %.3f %s\n", m.serial, m.topic, m.scheduled, now(), m.delay+m.retry, text)
	}
	need(out.Flush())
}
