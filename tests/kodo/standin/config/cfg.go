// Package config holds the settings of the stand-in.
package config

// MaxMessageSize is the largest body that Kodo publishes: 100 MiB minus 100 bytes.
const MaxMessageSize = 104857500

var C struct {
	NSQ struct{ Lookupd string }
}
