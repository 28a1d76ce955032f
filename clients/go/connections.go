package rustqueue

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	connectTimeout = 2 * time.Second // for each address of the host, after the name lookup
	// A request waits for the TLS handshake until its own timeout, because giving up sooner would only add work for a
	// busy server. This ends a handshake that net/http continues after that.
	handshakeTimeout = time.Minute
	// A connection whose other end has vanished fails after this time, while a server that is only slow keeps its own.
	deadConnectionTimeout = 10 * time.Second
	// A shared request usually fits, so it takes one write. The default of 4 KiB would wake the server several times.
	writeBufferBytes = 80 << 10
)

// Only a probe finds a server that has vanished after it acknowledged a request, and Go's own come every 15 s.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: deadConnectionTimeout, Interval: 2 * time.Second, Count: 3}

// pools has an *http.Transport for each CA file. All clients share them, so one that is never closed costs nothing.
var pools sync.Map

func poolFor(caFile string) (*http.Transport, error) {
	trust := &trust{file: caFile}
	if err := trust.reload(); err != nil {
		return nil, err
	}
	pool, _ := pools.LoadOrStore(caFile, &http.Transport{
		DialContext:         dial,
		DialTLSContext:      trust.dialTLS,
		MaxIdleConnsPerHost: crowdedRequests,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
		WriteBufferSize:     writeBufferBytes,
	})
	return pool.(*http.Transport), nil
}

// dial doesn't leave the lookup to net.Dialer, whose one timeout would have to cover that and every address.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	dialer := net.Dialer{Timeout: connectTimeout, Control: detectDeadConnection, KeepAliveConfig: keepAlive}
	for _, each := range addresses {
		var connection net.Conn
		if connection, err = dialer.DialContext(ctx, network, net.JoinHostPort(each, port)); err == nil {
			return connection, nil
		}
	}
	return nil, err
}

// trust gives each new connection what the CA file has now, so a change of the CA needs no restart.
type trust struct {
	file  string
	roots atomic.Pointer[x509.CertPool] // nil for the system's
}

func (t *trust) reload() error {
	if t.file == "" {
		return nil
	}
	pem, err := os.ReadFile(t.file)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(pem) {
		return errors.New("it has none")
	}
	t.roots.Store(roots)
	return nil
}

func (t *trust) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	plain, err := dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	_ = t.reload() // While the file is being replaced, the last one applies.
	host, _, _ := net.SplitHostPort(address)
	secure := tls.Client(plain, &tls.Config{RootCAs: t.roots.Load(), ServerName: host})
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	if err := secure.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return secure, nil
}
