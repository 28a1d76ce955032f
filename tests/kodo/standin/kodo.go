// Package kodo is the root of a stand-in for Kodo, whose source is not public. The stand-in has the packages, names and client
// behaviour that RustQueue's profile was designed for. ../README.md says what is known about the original.
package kodo

import "time"

// Locked is the result of SetNX.
type Locked bool

func (l Locked) Result() (bool, error) { return bool(l), nil }

// Locks stands for the Redis client with which Kodo guards its Channel cleanup. One process needs no lock.
type Locks struct{}

func (Locks) SetNX(string, any, time.Duration) Locked { return true }
func (Locks) Del(...string)                           {}

var Redis Locks
