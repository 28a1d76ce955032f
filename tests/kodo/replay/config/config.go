// Package config has the settings that Kodo's admin code reads.
package config

var C struct {
	Global struct{ NsqLatencyThresholdRatio float64 }
	NSQ    struct{ Lookupd string }
}
