// Package rustqueue publishes and handles RustQueue jobs.
//
//	queue, err := rustqueue.New(rustqueue.Config{URL: "http://127.0.0.1:4151"})
//	...
//	id, err := queue.PublishJSON(ctx, "emails", Email{To: "ada@example.com"})
//	...
//	config := rustqueue.WorkConfig{Topics: []string{"emails"}, Channel: "sender"}
//	err = queue.Work(ctx, config, func(ctx context.Context, job *rustqueue.Job) error {
//		var email Email
//		if err := job.JSON(&email); err != nil {
//			return err
//		}
//		return send(ctx, email)
//	})
//
// Delivery is at least once, so handlers must be safe to repeat.
package rustqueue
