package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand"
	"sort"
	"time"
)

const (
	topics       = 50
	channels     = 3 // of each Topic
	bodyBytesMin = 100
	bodyBytesMax = 64 << 10
	serialBytes  = 4 // a body begins with the number of its message
	handlerMean  = 10 * time.Millisecond
	handlerMax   = 100 * time.Millisecond
)

// A message is decided before the run, so every server gets the same traffic.
type message struct {
	at       time.Duration // when it is to be published, from the start of the run
	topic    int
	filler   []byte // the body behind the serial number
	deferred bool
	requeued [channels]bool          // the handler of that Channel requeues its first delivery
	work     [channels]time.Duration // how long that handler takes
}

// plan draws the messages of a run. The n-th Topic gets 1/n of the first one's traffic, body sizes are log-uniform, and handler times are
// exponential. One message in a hundred is deferred, and each Channel requeues one in a hundred.
func plan(rate int, length time.Duration) []message {
	r := rand.New(rand.NewSource(1))
	noise := make([]byte, 16*bodyBytesMax)
	r.Read(noise)
	shares, sum := make([]float64, topics), 0.0
	for t := range shares {
		sum += 1 / float64(t+1)
		shares[t] = sum
	}
	messages := make([]message, int(float64(rate)*length.Seconds()))
	for i := range messages {
		m := &messages[i]
		m.at = time.Duration(i) * time.Second / time.Duration(rate)
		m.topic = sort.SearchFloat64s(shares, r.Float64()*sum)
		size := int(bodyBytesMin * math.Pow(float64(bodyBytesMax)/bodyBytesMin, r.Float64()))
		m.filler = noise[r.Intn(len(noise)-size):][:size-serialBytes]
		m.deferred = r.Intn(100) == 0
		for c := 0; c < channels; c++ {
			m.requeued[c] = r.Intn(100) == 0
			m.work[c] = time.Duration(math.Min(r.ExpFloat64()*float64(handlerMean), float64(handlerMax)))
		}
	}
	return messages
}

func bodyOf(messages []message, serial int) []byte {
	filler := messages[serial].filler
	return append(binary.BigEndian.AppendUint32(make([]byte, 0, serialBytes+len(filler)), uint32(serial)), filler...)
}

// serialOf says which message of the Topic has exactly this body.
func serialOf(messages []message, topic int, body []byte) (int, error) {
	if len(body) >= serialBytes {
		serial := int(binary.BigEndian.Uint32(body))
		if serial < len(messages) && messages[serial].topic == topic && bytes.Equal(body[serialBytes:], messages[serial].filler) {
			return serial, nil
		}
	}
	return 0, fmt.Errorf("%s delivered a body of %d bytes that was not published to it", topicName(topic), len(body))
}

func topicName(topic int) string     { return fmt.Sprintf("mixed%02d", topic) }
func channelName(channel int) string { return fmt.Sprintf("c%d", channel) }

// The last Channel of the busiest Topic has the consumer that does not read.
func isStalled(topic, channel int) bool { return topic == 0 && channel == channels-1 }
