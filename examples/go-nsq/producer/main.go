// Publishes each line of standard input as a job, through the proxy or to a single Broker.
//
//	echo hello | go run ./producer orders 127.0.0.1:4150
package main

import (
	"bufio"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"flag"
	"log"
	"os"
	"regexp"
	"time"

	"github.com/nsqio/go-nsq"

	"rustqueue.example/go-nsq/credentials"
)

const patience = 2 * time.Minute

// No retry cures these errors.
var permanent = regexp.MustCompile(`E_BAD_|E_INVALID|E_UNAUTHORIZED|E_AUTH_FIRST`)

// A retry can store the job twice, so every attempt has the same key. Prefer one of your own, such as an order number.
func newJob(text string) ([]byte, error) {
	key := make([]byte, 16)
	if _, err := rand.Read(key); err != nil {
		return nil, err
	}
	return json.Marshal(map[string]string{"key": hex.EncodeToString(key), "text": text})
}

// Goroutines may share the producer, and then their publishes share an fsync. It reconnects by itself.
func publish(producer *nsq.Producer, topic string, body []byte) error {
	deadline, pause := time.Now().Add(patience), 100*time.Millisecond
	for {
		err := producer.Publish(topic, body)
		if err == nil || permanent.MatchString(err.Error()) || time.Now().After(deadline) {
			return err
		}
		log.Printf("publishing again in %v: %v", pause, err)
		time.Sleep(pause)
		if pause < 3*time.Second {
			pause *= 2
		}
	}
}

func main() {
	flag.Parse()
	if flag.NArg() != 2 {
		log.Fatal("usage: producer [FLAGS] TOPIC HOST:PORT")
	}
	config, err := credentials.NewConfig()
	if err != nil {
		log.Fatal(err)
	}
	config.WriteTimeout = 15 * time.Second // The proxy may look for a Broker for 8 s.
	producer, err := nsq.NewProducer(flag.Arg(1), config)
	if err != nil {
		log.Fatal(err)
	}
	producer.SetLoggerLevel(nsq.LogLevelWarning)
	defer producer.Stop()

	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 20<<20)
	for lines.Scan() {
		body, err := newJob(lines.Text())
		if err == nil {
			err = publish(producer, flag.Arg(0), body)
		}
		if err != nil {
			log.Fatal(err)
		}
	}
	if err := lines.Err(); err != nil {
		log.Fatal(err)
	}
}
