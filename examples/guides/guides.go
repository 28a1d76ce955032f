// The Go code of the guides. README.md shows how to run each example.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"

	rustqueue "rustqueue.example/client"
)

// docs/guides/publishing.md

func publish(ctx context.Context) error {
	queue, err := rustqueue.New(rustqueue.Config{})
	if err != nil {
		return err
	}
	messageID, err := queue.PublishJSON(ctx, "emails", map[string]int{"order": 7})
	if err != nil {
		return err
	}
	fmt.Println(messageID)
	return nil
}

func startImport(ctx context.Context, queue *rustqueue.Client, paths [][]byte) ([]string, error) {
	return queue.PublishMany(ctx, "imports", paths)
}

// docs/guides/workers.md

func sendEmail(ctx context.Context, job *rustqueue.Job) error {
	var email struct{ Order int }
	if err := job.JSON(&email); err != nil {
		return err
	}
	return mailConfirmation(ctx, email.Order)
}

func runSender(queue *rustqueue.Client) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	config := rustqueue.WorkConfig{Topics: []string{"emails"}, Channel: "sender", Concurrency: 16}
	return queue.Work(ctx, config, sendEmail)
}

type Email struct {
	Order int `json:"order"`
}

func runTyped(ctx context.Context, queue *rustqueue.Client) error {
	emails := queue.Topic[Email]("emails")
	if _, err := emails.Publish(ctx, Email{Order: 8}); err != nil {
		return err
	}
	config := rustqueue.WorkConfig{Channel: "sender"}
	return emails.Work(ctx, config, func(ctx context.Context, job *rustqueue.TypedJob[Email]) error {
		return mailConfirmation(ctx, job.Data.Order)
	})
}

func runThumbnails(ctx context.Context, queue *rustqueue.Client) error {
	config := rustqueue.WorkConfig{Topics: []string{"uploads", "imports"}, Channel: "thumbnails"}
	return queue.Work(ctx, config, makeThumbnail)
}

func runCatalog(ctx context.Context, queue *rustqueue.Client) error {
	config := rustqueue.WorkConfig{Topics: []string{"imports"}, Channel: "catalog", BatchSize: 100}
	return queue.WorkBatches(ctx, config, insertRows)
}

// docs/guides/retries.md

func charge(ctx context.Context, job *rustqueue.Job) error {
	switch status := callAPI(ctx, job.Body); status {
	case 200:
		return nil
	case 402:
		return rustqueue.Permanent(errors.New("the card was declined"))
	case 429:
		return rustqueue.Snooze(30 * time.Second)
	default:
		return fmt.Errorf("HTTP %d", status)
	}
}

func runBilling(ctx context.Context, queue *rustqueue.Client) error {
	backoff := func(attempts int, _ error) time.Duration { return time.Duration(attempts) * time.Minute }
	config := rustqueue.WorkConfig{Topics: []string{"charges"}, Channel: "billing", Backoff: backoff}
	return queue.Work(ctx, config, charge)
}

func retryOldest(ctx context.Context, queue *rustqueue.Client) (int, error) {
	page, err := queue.Failed(ctx, "charges", "billing")
	if err != nil {
		return 0, err
	}
	for _, job := range page.Jobs {
		fmt.Println(job.ID, job.Error)
	}
	return queue.Retry(ctx, "charges", "billing", page.Jobs)
}

// docs/guides/delayed-jobs.md

func scheduleReminder(ctx context.Context, queue *rustqueue.Client, order int) (string, error) {
	return queue.PublishJSON(ctx, "emails", Email{Order: order}, rustqueue.Delay(72*time.Hour))
}

func cancelReminder(ctx context.Context, queue *rustqueue.Client, id string) (rustqueue.CancelResult, error) {
	return queue.Cancel(ctx, "emails", id, rustqueue.InChannel("sender"))
}

// docs/guides/unique-ids.md

func onPayment(ctx context.Context, queue *rustqueue.Client, eventID string, body []byte) error {
	_, err := queue.Publish(ctx, "payments", body, rustqueue.UniqueID(eventID),
		rustqueue.OnDuplicate(func(string, int) { fmt.Println("already have", eventID) }))
	return err
}

func onEdit(ctx context.Context, queue *rustqueue.Client, document string) error {
	_, err := queue.Publish(ctx, "jobs.index", []byte(document),
		rustqueue.UniqueID(document), rustqueue.Delay(30*time.Second), rustqueue.Replace())
	return err
}

func onDelete(ctx context.Context, queue *rustqueue.Client, document string) error {
	_, err := queue.CancelUnique(ctx, "jobs.index", document)
	return err
}

// docs/guides/schedules.md

func runReports(ctx context.Context, queue *rustqueue.Client) error {
	config := rustqueue.WorkConfig{Topics: []string{"nightly-report"}, Channel: "build"}
	return queue.Work(ctx, config, func(ctx context.Context, job *rustqueue.Job) error {
		return writeReport(ctx, string(job.Body[:10]))
	})
}

// docs/guides/limits-and-keys.md

func onChange(ctx context.Context, queue *rustqueue.Client, tenant string, change []byte) error {
	_, err := queue.Publish(ctx, "accounts", change, rustqueue.Key(tenant))
	return err
}

func sync(ctx context.Context, job *rustqueue.Job) error {
	switch status := callAPI(ctx, job.Body); status {
	case 200:
		return nil
	case 429:
		return rustqueue.Snooze(30*time.Second, rustqueue.PauseKey())
	default:
		return fmt.Errorf("HTTP %d", status)
	}
}

// docs/guides/recipes.md

var webhookClient = &http.Client{
	Timeout:       10 * time.Second,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func sendWebhook(ctx context.Context, job *rustqueue.Job) error {
	var webhook struct {
		ID, URL string
		Event   json.RawMessage
	}
	if err := job.JSON(&webhook); err != nil {
		return err
	}
	body := bytes.NewReader(webhook.Event)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, webhook.URL, body)
	if err != nil {
		return rustqueue.Permanent(err)
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {webhook.ID}}
	response, err := webhookClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusGone {
		return rustqueue.Permanent(errors.New("the endpoint is gone"))
	}
	if response.StatusCode >= 300 {
		return errors.New(response.Status)
	}
	return nil
}

// The rest stands for your application. It prints what it's asked to do.

func mailConfirmation(_ context.Context, order int) error {
	return show(fmt.Sprint("confirmed order ", order), nil)
}

func makeThumbnail(_ context.Context, job *rustqueue.Job) error {
	return show("thumbnail of "+string(job.Body), nil)
}

func insertRows(_ context.Context, jobs []*rustqueue.Job) error {
	return show(fmt.Sprintf("inserted %d rows", len(jobs)), nil)
}

// callAPI responds with the status that the body starts with.
func callAPI(_ context.Context, body []byte) int {
	fmt.Printf("called the API with %s\n", body)
	status, _ := strconv.Atoi(string(body[:3]))
	return status
}

func writeReport(_ context.Context, day string) error {
	return show("report for "+day, nil)
}

func show[T any](result T, err error) error {
	if err == nil {
		fmt.Println(result)
	}
	return err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	queue, err := rustqueue.New(rustqueue.Config{})
	if err != nil {
		log.Fatal(err)
	}
	work := func(topic, channel string, handler rustqueue.Handler) error {
		return queue.Work(ctx, rustqueue.WorkConfig{Topics: []string{topic}, Channel: channel}, handler)
	}
	examples := map[string]func() error{
		"publish": func() error { return publish(ctx) },
		"import": func() error {
			var paths [][]byte
			for _, path := range os.Args[2:] {
				paths = append(paths, []byte(path))
			}
			ids, err := startImport(ctx, queue, paths)
			return show(len(ids), err)
		},
		"sender":     func() error { return runSender(queue) },
		"typed":      func() error { return runTyped(ctx, queue) },
		"thumbnails": func() error { return runThumbnails(ctx, queue) },
		"catalog":    func() error { return runCatalog(ctx, queue) },
		"billing":    func() error { return runBilling(ctx, queue) },
		"retry":      func() error { return show(retryOldest(ctx, queue)) },
		"remind":     func() error { return show(scheduleReminder(ctx, queue, 7)) },
		"cancel":     func() error { return show(cancelReminder(ctx, queue, os.Args[2])) },
		"payment":    func() error { return onPayment(ctx, queue, os.Args[2], []byte("paid")) },
		"edit":       func() error { return onEdit(ctx, queue, os.Args[2]) },
		"delete":     func() error { return onDelete(ctx, queue, os.Args[2]) },
		"reports":    func() error { return runReports(ctx, queue) },
		"change":     func() error { return onChange(ctx, queue, os.Args[2], []byte(os.Args[3])) },
		"sync":       func() error { return work("accounts", "sync", sync) },
		"webhooks":   func() error { return work("webhooks", "sender", sendWebhook) },
	}
	if len(os.Args) < 2 || examples[os.Args[1]] == nil {
		log.Fatal("name one of these examples: ", slices.Sorted(maps.Keys(examples)))
	}
	if err := examples[os.Args[1]](); err != nil {
		log.Fatal(err)
	}
}
