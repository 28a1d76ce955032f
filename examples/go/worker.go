// A worker on the Go library. Replace handle with your own work.
//
//	go run . orders billing http://127.0.0.1:4151
//	curl -d '{"text": "hello", "seconds": 2}' 'http://127.0.0.1:4151/pub?topic=orders'
//
// If the queue needs a token, put it into RUSTQUEUE_TOKEN.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	rustqueue "rustqueue.example/client"
)

// A job can come twice, so real work must be safe to repeat.
func handle(ctx context.Context, job *rustqueue.Job) error {
	var order struct {
		Text    *string
		Seconds float64
		Fail    bool
	}
	if err := job.JSON(&order); err != nil {
		return err
	}
	if order.Text == nil {
		return rustqueue.Permanent(errors.New("this is not a job: it has no text"))
	}
	select {
	case <-time.After(time.Duration(order.Seconds * float64(time.Second))):
	case <-ctx.Done():
		return ctx.Err()
	}
	if order.Fail {
		return errors.New("the job asked to fail")
	}
	fmt.Println("done:", *order.Text)
	return nil
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: worker TOPIC CHANNEL URL")
	}
	queue, err := rustqueue.New(rustqueue.Config{URL: os.Args[3]})
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := queue.Work(ctx, rustqueue.WorkConfig{Topics: []string{os.Args[1]}, Channel: os.Args[2]}, handle); err != nil {
		log.Fatal(err)
	}
}
