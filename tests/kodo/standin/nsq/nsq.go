// Package nsq is the stand-in's NSQ client: its producers and its admin calls.
package nsq

import (
	"errors"
	"fmt"
	"log"
	"time"

	"example.invalid/kodo/config"
	"example.invalid/kodo/utils"
	gonsq "github.com/nsqio/go-nsq"
)

type logger struct{}

func (logger) Infof(format string, values ...any) { log.Printf(format, values...) }

var l logger

// Pool has one producer for each node. It is for one goroutine.
type Pool struct {
	WriteTimeout time.Duration
	Failovers    int
	producers    []*gonsq.Producer
}

// SetNodes keeps the producers whose address is still listed and replaces the others.
func (p *Pool) SetNodes(addresses []string) error {
	old := map[string]*gonsq.Producer{}
	for _, producer := range p.producers {
		old[producer.String()] = producer
	}
	settings := gonsq.NewConfig()
	settings.DialTimeout, settings.WriteTimeout = 3*time.Second, p.WriteTimeout
	p.producers = nil
	for _, address := range addresses {
		producer, known := old[address]
		delete(old, address)
		if !known {
			var err error
			if producer, err = gonsq.NewProducer(address, settings); err != nil {
				return err
			}
			producer.SetLogger(nil, gonsq.LogLevelError)
		}
		p.producers = append(p.producers, producer)
	}
	for _, producer := range old {
		producer.Stop()
	}
	return nil
}

// Publish tries each node once, starting with number `first`, and returns the one that acknowledged the message. Only a
// connection error moves on to the next node. A positive delay makes it a DPUB.
func (p *Pool) Publish(first int, topic string, body []byte, delay time.Duration) (string, error) {
	if len(body) > config.MaxMessageSize {
		return "", fmt.Errorf("a message of %d bytes is too large", len(body))
	}
	err := errors.New("no node is known")
	for i := range p.producers {
		producer := p.producers[(first+i)%len(p.producers)]
		if delay > 0 {
			err = producer.DeferredPublish(topic, delay, body)
		} else {
			err = producer.Publish(topic, body)
		}
		if err == nil {
			return producer.String(), nil
		}
		if !utils.IsConnectionError(err) {
			break
		}
		p.Failovers++
	}
	return "", err
}
