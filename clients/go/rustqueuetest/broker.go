// Package rustqueuetest starts a real, throwaway Broker for your tests.
package rustqueuetest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	rustqueue "rustqueue.example/client"
)

const startTimeout = time.Minute

// Option is an option of [Start].
type Option struct{ topicsFile string }

// TopicsFile names the file that declares the Broker's Topics, Channels and their limits.
func TopicsFile(path string) Option { return Option{path} }

// Start runs "rustqueued --dev" from the PATH on free ports, and returns a client for it. The Broker and its data are
// gone when the test ends.
func Start(t testing.TB, options ...Option) *rustqueue.Client {
	t.Helper()
	broker := exec.Command("rustqueued", "--dev")
	broker.Env = append(os.Environ(),
		"RUSTQUEUE_TCP_ADDRESS=127.0.0.1:0",
		"RUSTQUEUE_HTTP_ADDRESS=127.0.0.1:0",
		"RUSTQUEUE_LOG_FORMAT=json",
		"RUST_LOG=info",
	)
	for _, option := range options {
		// The Broker would only log a warning for a missing file.
		if _, err := os.Stat(option.topicsFile); err != nil {
			t.Fatalf("cannot use the topics file: %v", err)
		}
		broker.Env = append(broker.Env, "RUSTQUEUE_TOPICS_FILE="+option.topicsFile)
	}

	log, err := broker.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	broker.Stderr = broker.Stdout
	if err := broker.Start(); err != nil {
		t.Fatalf("cannot start rustqueued (%v). Check that it is on the PATH", err)
	}
	t.Cleanup(func() {
		_ = broker.Process.Signal(syscall.SIGTERM) // It may have exited already.
		_ = broker.Wait()
	})

	watchdog := time.AfterFunc(startTimeout, func() { _ = broker.Process.Kill() })
	defer watchdog.Stop()
	port, err := readPort(log)
	if err != nil {
		t.Fatal(err)
	}
	// The Broker would block on a full pipe, so the rest of its log is read and dropped.
	go func() { _, _ = io.Copy(io.Discard, log) }()

	client, err := rustqueue.New(rustqueue.Config{URL: "http://127.0.0.1:" + port})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func readPort(log io.Reader) (string, error) {
	var lines []string
	for scanner := bufio.NewScanner(log); scanner.Scan(); {
		var event struct {
			Fields struct{ Message, HTTP string }
		}
		if json.Unmarshal(scanner.Bytes(), &event) == nil && event.Fields.Message == "serving" {
			return event.Fields.HTTP, nil
		}
		lines = append(lines, scanner.Text())
	}
	return "", fmt.Errorf("rustqueued did not start:\n%s", strings.Join(lines, "\n"))
}
