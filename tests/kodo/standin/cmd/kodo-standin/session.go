package main

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"time"

	"example.invalid/kodo/nsq"
	"example.invalid/kodo/utils"
)

// session publishes one random message for each input line "FIRST_NODE BYTES DELAY_MS", over connections that last from one to the
// next, and prints each outcome as a JSON object.
func session() {
	pool := nsq.Pool{WriteTimeout: *writeTimeout}
	check(pool.SetNodes(flag.Args()))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var first, size, delayMs int
		_, err := fmt.Sscan(lines.Text(), &first, &size, &delayMs)
		check(err)
		body := make([]byte, size)
		rand.New(rand.NewSource(time.Now().UnixNano())).Read(body)
		pool.Failovers = 0
		started := time.Now()
		node, err := pool.Publish(first, *topic, body, time.Duration(delayMs)*time.Millisecond)
		outcome := map[string]any{"seconds": time.Since(started).Seconds(), "node": node, "failovers": pool.Failovers, "error": ""}
		outcome["sha256"] = fmt.Sprintf("%x", sha256.Sum256(body))
		outcome["connection_error"] = err != nil && utils.IsConnectionError(err)
		if err != nil {
			outcome["error"] = err.Error()
		}
		check(json.NewEncoder(os.Stdout).Encode(outcome))
	}
}
