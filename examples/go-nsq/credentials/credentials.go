// Package credentials gives the producer and the worker their flags for TLS and AUTH.
package credentials

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/nsqio/go-nsq"
)

var (
	caFile     = flag.String("tls-ca", "", "use TLS, and trust the certificates in this `file`")
	certFile   = flag.String("tls-cert", "", "`file` with the client certificate")
	keyFile    = flag.String("tls-key", "", "`file` with the key of the client certificate")
	secretFile = flag.String("auth-secret-file", "", "`file` with the secret for AUTH")
)

// NewConfig returns the library's defaults with the credentials of the parsed flags.
func NewConfig() (*nsq.Config, error) {
	if (*certFile == "") != (*keyFile == "") || (*certFile != "" && *caFile == "") {
		return nil, errors.New("--tls-cert and --tls-key need each other, and --tls-ca")
	}
	config := nsq.NewConfig()
	// By default go-nsq sends the secret with every lookup, which is plain HTTP.
	config.LookupdAuthorization = false
	if *secretFile != "" {
		secret, err := os.ReadFile(*secretFile)
		if err != nil {
			return nil, err
		}
		config.AuthSecret = strings.TrimSpace(strings.TrimPrefix(string(secret), "\ufeff"))
	}
	if *caFile == "" {
		return config, nil
	}
	var err error
	config.TlsV1 = true
	config.TlsConfig, err = newTLSConfig()
	return config, err
}

func newTLSConfig() (*tls.Config, error) {
	roots, err := os.ReadFile(*caFile)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !config.RootCAs.AppendCertsFromPEM(roots) {
		return nil, fmt.Errorf("%s holds no certificate", *caFile)
	}
	if *certFile == "" {
		return config, nil
	}
	certificate, err := tls.LoadX509KeyPair(*certFile, *keyFile)
	config.Certificates = []tls.Certificate{certificate}
	return config, err
}
