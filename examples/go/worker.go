// A worker that needs only Go's standard library. Replace handle with your own work.
//
//	go run . orders billing http://127.0.0.1:4151
//	curl -d '{"text": "hello", "seconds": 2}' 'http://127.0.0.1:4151/pub?topic=orders'
//
// If the queue needs a token, put it into RUSTQUEUE_TOKEN.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	concurrency = 8
	waitMs      = "5000" // An idle worker takes this long to stop.
	tries       = 30     // for the outcome of a job, one second apart
)

// No retry can help, so the job becomes a dead letter at once.
var errBadJob = errors.New("this is not a job")

// A job can come twice, so real work must be safe to repeat.
func handle(body []byte) error {
	var job struct {
		Text    *string
		Seconds float64
		Fail    bool
	}
	if err := json.Unmarshal(body, &job); err != nil {
		return fmt.Errorf("%w: %v", errBadJob, err)
	}
	if job.Text == nil {
		return fmt.Errorf("%w: it has no text", errBadJob)
	}
	time.Sleep(time.Duration(job.Seconds * float64(time.Second)))
	if job.Fail {
		return errors.New("the job asked to fail")
	}
	fmt.Println("done:", *job.Text)
	return nil
}

type worker struct {
	topic, channel, url, token string
	client                     http.Client
}

type response struct {
	status int
	header http.Header
	body   []byte
}

// post returns an error unless the status is 200, 204 or 410.
func (w *worker) post(route string, query url.Values, body string) (response, error) {
	query.Set("topic", w.topic)
	query.Set("channel", w.channel)
	request, err := http.NewRequest("POST", w.url+"/v1/"+route+"?"+query.Encode(), strings.NewReader(body))
	if err != nil {
		return response{}, err
	}
	if w.token != "" {
		request.Header.Set("Authorization", "Bearer "+w.token)
	}
	reply, err := w.client.Do(request)
	if err != nil {
		return response{}, err
	}
	defer reply.Body.Close()
	content, err := io.ReadAll(reply.Body)
	if err == nil && reply.StatusCode >= 300 && reply.StatusCode != http.StatusGone {
		err = fmt.Errorf("HTTP %d %s", reply.StatusCode, content)
	}
	return response{reply.StatusCode, reply.Header, content}, err
}

func (w *worker) run(stopping context.Context) {
	// A receive is never interrupted, because its message may already be on the way.
	for stopping.Err() == nil {
		message, err := w.post("receive", url.Values{"wait": {waitMs}}, "")
		switch {
		case err != nil:
			log.Printf("receive failed: %v", err)
			time.Sleep(time.Second)
		case message.status == http.StatusOK:
			w.process(message)
		case message.header.Get("X-RustQueue-No-Topic") != "":
			log.Printf("the Topic %s does not exist yet", w.topic)
		}
	}
}

func (w *worker) process(message response) {
	receipt := message.header.Get("X-RustQueue-Receipt")
	attempts, _ := strconv.Atoi(message.header.Get("X-RustQueue-Attempts"))
	leaseMs, _ := strconv.Atoi(message.header.Get("X-RustQueue-Lease"))
	done := make(chan struct{})
	defer close(done)
	go w.keepLease(receipt, time.Duration(leaseMs)*time.Millisecond, done)

	query := url.Values{"receipt": {receipt}}
	switch err := handle(message.body); {
	case err == nil:
		w.report("finish", query, "")
	case errors.Is(err, errBadJob):
		w.report("reject", query, err.Error())
	default:
		// The delay doubles from a second to ten minutes.
		seconds := math.Min(math.Pow(2, float64(attempts-1)), 600)
		query.Set("defer", strconv.Itoa(1000*int(seconds)))
		w.report("requeue", query, err.Error())
	}
}

func (w *worker) keepLease(receipt string, lease time.Duration, done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-time.After(lease / 3):
		}
		reply, err := w.post("extend", url.Values{"receipt": {receipt}}, "")
		if err != nil {
			log.Printf("extend failed: %v", err)
		} else if reply.status == http.StatusGone {
			return
		}
	}
}

func (w *worker) report(route string, query url.Values, errorText string) {
	if errorText != "" {
		log.Printf("%s %s: %s", route, query.Get("receipt"), errorText)
	}
	for try := 0; try < tries; try++ {
		reply, err := w.post(route, query, errorText)
		if err == nil {
			if reply.status == http.StatusGone {
				log.Printf("the lease %s is over, so its job may run again", query.Get("receipt"))
			}
			return
		}
		log.Printf("%s failed: %v", route, err)
		time.Sleep(time.Second)
	}
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: worker TOPIC CHANNEL URL")
	}
	w := worker{
		topic:   os.Args[1],
		channel: os.Args[2],
		url:     strings.TrimSuffix(os.Args[3], "/"),
		token:   strings.TrimSpace(os.Getenv("RUSTQUEUE_TOKEN")),
		client:  http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 2 * concurrency}},
	}
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	var running sync.WaitGroup
	for i := 0; i < concurrency; i++ {
		running.Add(1)
		go func() {
			defer running.Done()
			w.run(stopping)
		}()
	}
	running.Wait()
}
