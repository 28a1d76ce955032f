// Posts each job to a URL. Replace handle with your own work.
//
//	go run ./worker orders billing http://127.0.0.1:8080/ 127.0.0.1:4161
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/nsqio/go-nsq"

	"rustqueue.example/go-nsq/credentials"
)

const concurrency = 32 // at least the number of Brokers

// A handler must end within the message timeout of 60 s, and within the 30 s that Kubernetes allows for a shutdown.
var client = http.Client{
	Timeout: 20 * time.Second,
	// A redirect would drop the body, and then look like a success.
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// A job can come twice. The receiver recognises that by its key.
func handle(url string, body []byte) error {
	var job struct{ Key, Text string }
	if json.Unmarshal(body, &job) != nil || job.Key == "" {
		return errors.New("the message is not a job")
	}
	request, err := http.NewRequest(http.MethodPost, url, strings.NewReader(job.Text))
	if err != nil {
		return err
	}
	request.Header.Set("Idempotency-Key", job.Key)
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("HTTP %d", response.StatusCode)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// The delay doubles from a second to ten minutes.
func retryDelay(attempts uint16) time.Duration {
	return time.Duration(math.Min(math.Exp2(float64(attempts)-1), 600)) * time.Second
}

func main() {
	flag.Parse()
	if flag.NArg() < 4 {
		log.Fatal("usage: worker [FLAGS] TOPIC CHANNEL URL LOOKUP_ADDRESS...")
	}
	config, err := credentials.NewConfig()
	if err != nil {
		log.Fatal(err)
	}
	config.MaxInFlight = concurrency
	config.MaxAttempts = 0 // The Broker makes a dead letter, where the library would discard the message.
	// With the library's user agent, a success after five failures would look like such a discard.
	config.UserAgent = "example-worker"
	config.LookupdPollInterval = 5 * time.Second
	consumer, err := nsq.NewConsumer(flag.Arg(0), flag.Arg(1), config)
	if err != nil {
		log.Fatal(err)
	}
	consumer.SetLoggerLevel(nsq.LogLevelWarning)
	consumer.AddConcurrentHandlers(nsq.HandlerFunc(func(message *nsq.Message) error {
		message.DisableAutoResponse()
		if err := handle(flag.Arg(2), message.Body); err != nil {
			log.Printf("message %s failed on attempt %d: %v", message.ID[:], message.Attempts, err)
			message.RequeueWithoutBackoff(retryDelay(message.Attempts)) // A backoff would hold up the good messages too.
		} else {
			message.Finish()
		}
		return nil
	}), concurrency)

	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGINT, syscall.SIGTERM)
	if err := consumer.ConnectToNSQLookupds(flag.Args()[3:]); err != nil {
		log.Fatal(err)
	}
	<-stop
	consumer.Stop() // It takes no new messages, and lets the handlers finish.
	<-consumer.StopChan
}
