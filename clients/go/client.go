package rustqueue

import (
	"fmt"
	"log"
	"os"
	"strings"
)

const defaultURL = "http://127.0.0.1:4151"

// Config says where the queue is. All its fields are optional.
type Config struct {
	// URL is the HTTP address of the proxy, or of your only Broker. It defaults to RUSTQUEUE_URL, and then to
	// http://127.0.0.1:4151.
	URL string
	// Token is your user's token. It defaults to RUSTQUEUE_TOKEN.
	Token string
	// CAFile has the PEM certificates to trust for an https URL, instead of the system's. It defaults to
	// RUSTQUEUE_CA_FILE.
	CAFile string
	// Logger gets warnings about failed jobs, lost leases and outages. It defaults to the standard logger, and
	// slog.NewLogLogger makes one for log/slog.
	Logger *log.Logger
	// Name is what operators see as the holder of this process's jobs. It defaults to the host and the process ID.
	Name string
}

// Client is a connection to a queue. Make one and share it between goroutines.
//
// Its calls retry network errors and overload for 70 seconds, or until their context ends. A job can
// therefore be stored twice, unless its Topic has a home.
type Client struct {
	transport *transport
	logger    *logger
	sender    *sender
}

// New checks the configuration, but doesn't connect yet.
func New(config Config) (*Client, error) {
	host, _ := os.Hostname()
	transport, err := newTransport(
		firstOf(config.URL, os.Getenv("RUSTQUEUE_URL"), defaultURL),
		strings.TrimSpace(firstOf(config.Token, os.Getenv("RUSTQUEUE_TOKEN"))),
		firstOf(config.CAFile, os.Getenv("RUSTQUEUE_CA_FILE")),
		firstOf(config.Name, fmt.Sprint(host, ":", os.Getpid())),
	)
	if err != nil {
		return nil, err
	}
	logger := newLogger(firstOf(config.Logger, log.Default()))
	return &Client{transport: transport, logger: logger, sender: newSender(transport, logger)}, nil
}

// URL returns the address that requests go to.
func (c *Client) URL() string { return c.transport.url }

// Close closes the idle connections, which all clients share. A later request opens a new one.
func (c *Client) Close() { c.transport.pool.CloseIdleConnections() }

// firstOf returns the first value that is set.
func firstOf[T comparable](values ...T) T {
	var zero T
	for _, value := range values {
		if value != zero {
			return value
		}
	}
	return zero
}
