package rustqueue

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"time"
)

const (
	version       = "0.18.0"
	urlAdvice     = "Check that the URL names the HTTP port of a running proxy or Broker, or for https:// the proxy's HTTPS port"
	timeoutAdvice = "The proxy may be waiting for a Broker, or the URL may be unreachable. " +
		"Run rustqueuectl doctor to find out. The request may still have succeeded"
	delayAdvice     = "For longer delays, raise the Topic's max_defer_seconds"
	sizeAdvice      = "Raise the size limit of what is in front of the queue, such as nginx's client_max_body_size"
	ageAdvice       = "The server is too old for unique IDs. Upgrade the Brokers and the proxy to 0.18.0 or later"
	failedAgeAdvice = "Failed jobs need Brokers and a proxy of 0.18.0 or later"
)

// After any other 5xx, the request may have had its effect.
var untouched = []string{"E_NO_BROKER", "E_DRAINING", "E_CONNECTION_LIMIT", "E_AUTH_UNAVAILABLE"}

// The server sends these codes without an explanation.
var adviceFor = map[string]string{
	"INVALID_TOPIC": "A name has 1 to 64 letters, digits, '.', '_' or '-'",
	"INVALID_DEFER": delayAdvice,
	"BAD_MESSAGE":   "A body must not be empty, or exceed the Broker's queue.max_message_bytes",
	"MSG_EMPTY":     "A body must not be empty",
	"MSG_TOO_BIG":   "A body must not exceed the Broker's queue.max_message_bytes",
}

var errSilence = errors.New("timed out")

// transport sends HTTP requests over a pool of connections. Every failure becomes an *Error that says what to check.
type transport struct {
	url    string
	header http.Header
	pool   *http.Transport
}

type request struct {
	method  string // POST, unless it is set
	path    string
	query   url.Values
	body    []byte
	timeout time.Duration // how long the server may be silent
	shared  bool          // Any of its callers may cancel, so it must wait for a Broker here, and not in the proxy.

	// Only a publish has these.
	id      string // It lets the Topic's home recognise a retry.
	jobs    int
	inDoubt *int // counts the tries that were sent, and not clearly refused
}

type response struct {
	status int
	header http.Header
	body   []byte
	stored storedJobs // after a publish
}

// decode reads the body in one pass. The calls of encoding/json would first check all of it, which a page of jobs makes slow.
func (r *response) decode(into any) error {
	return json.Unmarshal(r.body, into, json.MatchCaseInsensitiveNames(true), jsontext.AllowInvalidUTF8(true))
}

func newTransport(address, token, caFile, name string) (*transport, error) {
	if strings.Contains(address, "@") {
		return nil, errors.New("the URL must not contain credentials. Pass them as Token or RUSTQUEUE_TOKEN")
	}
	u, err := url.Parse(address)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" || strings.ContainsAny(address, "?#") {
		return nil, fmt.Errorf("the URL must look like http://HOST:4151 or https://HOST:PORT, not %q", address)
	}
	header, err := commonHeader(token, name)
	if err != nil {
		return nil, err
	}
	if u.Scheme != "https" {
		if host := u.Hostname(); caFile != "" && host != "localhost" && host != "127.0.0.1" && host != "::1" {
			return nil, fmt.Errorf("a CA file is set, but %s is clear text. Use an https URL, or unset CAFile and RUSTQUEUE_CA_FILE", address)
		}
		caFile = ""
	}
	pool, err := poolFor(caFile)
	if err != nil {
		return nil, fmt.Errorf("cannot read PEM certificates from the CA file %s: %w", caFile, err)
	}
	return &transport{url: strings.TrimRight(address, "/"), header: header, pool: pool}, nil
}

func commonHeader(token, name string) (http.Header, error) {
	if strings.IndexFunc(token, func(r rune) bool { return r < ' ' || r > '~' }) >= 0 {
		return nil, errors.New("the token must be one line of ASCII text")
	}
	header := http.Header{
		"Accept":     {"application/json"},
		"User-Agent": {fmt.Sprintf("rustqueue-go/%s (%s)", version, url.PathEscape(name))},
		// This is not sent, but lets net/http repeat a POST if the server had closed the idle connection.
		"Idempotency-Key": nil,
	}
	if token != "" {
		header.Set("Authorization", "Bearer "+token)
	}
	return header, nil
}

// send returns an error unless the status is 200 or 204.
func (t *transport) send(ctx context.Context, r request) (*response, error) {
	reply, err := t.exchange(ctx, r)
	if err != nil {
		if ctx.Err() == nil {
			t.pool.CloseIdleConnections() // Whatever broke this connection has probably broken the idle ones too.
		}
		return nil, t.unreachable(r, err)
	}
	if reply.status != http.StatusOK && reply.status != http.StatusNoContent {
		failure := refusal(r, reply)
		if r.id != "" && (reply.status < 500 || slices.Contains(untouched, failure.Code)) {
			*r.inDoubt--
		}
		return nil, failure
	}
	if r.id != "" {
		if reply.stored, err = readStored(r, reply); err != nil {
			return nil, t.unexpected(err)
		}
	}
	return reply, nil
}

func (t *transport) exchange(parent context.Context, r request) (*response, error) {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	silence := time.AfterFunc(r.timeout, cancel)
	defer silence.Stop()

	reply, err := t.roundTrip(ctx, r, func() { silence.Reset(r.timeout) })
	switch {
	case err == nil:
		return reply, nil
	case parent.Err() != nil:
		return nil, parent.Err()
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w after %v", errSilence, r.timeout.Round(time.Millisecond))
	default:
		return nil, err
	}
}

func (t *transport) roundTrip(ctx context.Context, r request, onProgress func()) (*response, error) {
	target := t.url + r.path + "?" + r.query.Encode()
	post, err := http.NewRequestWithContext(ctx, firstOf(r.method, http.MethodPost), target, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	post.Header = t.header
	if r.id != "" {
		post.Header = maps.Clone(t.header)
		post.Header["X-Rustqueue-Request-Id"] = []string{r.id}
		if r.shared {
			post.Header["Prefer"] = []string{"wait=0"}
		}
		// This also sees the tries that net/http repeats on its own.
		post = post.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			GotConn: func(httptrace.GotConnInfo) { *r.inDoubt++ },
		}))
	}
	reply, err := t.pool.RoundTrip(post)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	body := bytes.NewBuffer(make([]byte, 0, min(reply.ContentLength, requestBytes)+bytes.MinRead))
	_, err = body.ReadFrom(progressReader{reply.Body, onProgress})
	return &response{status: reply.StatusCode, header: reply.Header, body: body.Bytes()}, err
}

// progressReader lets a large response take as long as it needs, provided that it keeps coming.
type progressReader struct {
	reader     io.Reader
	onProgress func()
}

func (p progressReader) Read(buffer []byte) (int, error) {
	p.onProgress()
	return p.reader.Read(buffer)
}

func (t *transport) unreachable(r request, cause error) *Error {
	if errors.As(cause, &x509.UnknownAuthorityError{}) || errors.As(cause, &x509.HostnameError{}) ||
		errors.As(cause, &x509.CertificateInvalidError{}) {
		const advice = "Check the URL's host name, and CAFile or RUSTQUEUE_CA_FILE"
		message := fmt.Sprintf("%s: cannot verify the certificate of %s (%v). %s", r.failed(), t.url, cause, advice)
		return &Error{message: message, cause: cause}
	}
	advice := urlAdvice
	if errors.Is(cause, errSilence) || os.IsTimeout(cause) {
		advice = timeoutAdvice
	}
	message := fmt.Sprintf("%s: no response from %s (%v). %s", r.failed(), t.url, cause, advice)
	return &Error{Retryable: true, message: message, cause: cause}
}

// unexpected describes a response that could not be decoded.
func (t *transport) unexpected(cause error) error {
	return &Error{message: fmt.Sprintf("unexpected response from %s (%v). %s", t.url, cause, urlAdvice), cause: cause}
}

func (r request) failed() string {
	return fmt.Sprintf("%s failed for the Topic %q", path.Base(r.path), r.query.Get("topic"))
}

func refusal(r request, reply *response) *Error {
	var body struct{ Message, Detail string }
	if reply.decode(&body) != nil { // A load balancer's error page isn't JSON.
		body.Detail = strings.Join(strings.Fields(string(reply.body[:min(len(reply.body), 200)])), " ")
	}
	status, code := reply.status, body.Message
	retryable := status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500

	message := strings.TrimSpace(fmt.Sprintf("%s: HTTP %d %s", r.failed(), status, code))
	if body.Detail != "" {
		message += " (" + body.Detail + ")"
	}
	switch {
	case status == http.StatusUnauthorized:
		message += ". Check Token or RUSTQUEUE_TOKEN"
	case status == http.StatusRequestEntityTooLarge && code == "":
		message += ". " + sizeAdvice
	case predatesUniqueIDs(r, code, body.Detail):
		message += ". " + ageAdvice
	case strings.HasPrefix(r.path, failedPath) && (code == "NOT_FOUND" || code == "E_NOT_FOUND" || code == "E_BROKER_REQUIRED"):
		message += ". " + failedAgeAdvice
	case adviceFor[code] != "" && body.Detail == "":
		message += ". " + adviceFor[code]
	case !retryable && (code == "" || code == "NOT_FOUND" || code == "METHOD_NOT_ALLOWED"):
		message += ". " + urlAdvice
	}
	return &Error{Status: status, Code: code, Retryable: retryable, message: message}
}

// An old server takes such a publish for an empty batch. Elsewhere it refuses unique_id, or misses the ID.
func predatesUniqueIDs(r request, code, detail string) bool {
	if r.publishesUniqueIDs() {
		return code == "BAD_BODY" && detail == ""
	}
	return r.query.Has("unique_id") &&
		(strings.Contains(detail, "id must name") || strings.Contains(detail, "the parameter unique_id"))
}
