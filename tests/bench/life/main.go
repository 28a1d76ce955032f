// The go-nsq clients of the benchmarks. They print one line for each event, with times in seconds of CLOCK_MONOTONIC.
//
//	life publish ADDRESS TOPICS RATE SECONDS LONGEST_DELAY_SECONDS
//	life consume ADDRESS RECONNECT_SECONDS CHANNEL TOPIC...
//	life backlog ADDRESS MAX_IN_FLIGHT CHANNEL TOPIC
//
// A body is "SERIAL RETRY_MS PADDING". If RETRY_MS is not 0, consumers requeue its first delivery for that long.
package main

import (
	"log"
	"os"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

func need(err error) {
	if err != nil {
		log.Fatalln("Error:", err)
	}
}

func number(text string) float64 {
	value, err := strconv.ParseFloat(text, 64)
	need(err)
	return value
}

func duration(seconds float64) time.Duration { return time.Duration(seconds * 1e9) }

// now reads a clock that other processes share. Go keeps its own monotonic readings private.
func now() float64 {
	const monotonic = 1
	var t syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, monotonic, uintptr(unsafe.Pointer(&t)), 0)
	return float64(t.Nano()) / 1e9
}

func main() {
	switch args := os.Args[1:]; {
	case len(args) == 6 && args[0] == "publish":
		publish(args[1], int(number(args[2])), number(args[3]), number(args[4]), number(args[5]))
	case len(args) >= 5 && args[0] == "consume":
		consume(args[1], number(args[2]), args[3], args[4:])
	case len(args) == 5 && args[0] == "backlog":
		backlog(args[1], int(number(args[2])), args[3], args[4])
	default:
		log.Fatalln("usage: publish ADDRESS TOPICS RATE SECONDS LONGEST_DELAY_SECONDS | consume ADDRESS RECONNECT_SECONDS CHANNEL TOPIC...",
			"| backlog ADDRESS MAX_IN_FLIGHT CHANNEL TOPIC")
	}
}
