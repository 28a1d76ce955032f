package main

import "strconv"

// Redis Streams: a consumer group that reads a window at a time and acknowledges it with one command.
type redis string

func redisCommand(w *wire, words ...string) {
	w.say("*%d\r\n", len(words))
	for _, word := range words {
		w.say("$%d\r\n%s\r\n", len(word), word)
	}
}

func redisText(w *wire) []byte { return w.block(w.expect("$")) }

func (address redis) prepare() {
	w := dial(string(address))
	redisCommand(w, "XGROUP", "CREATE", "bench", "c", "0", "MKSTREAM")
	w.expect("+OK")
}

func (address redis) publisher() func([]byte) {
	w := dial(string(address))
	return func(body []byte) {
		w.say("*5\r\n$4\r\nXADD\r\n$5\r\nbench\r\n$1\r\n*\r\n$1\r\nb\r\n$%d\r\n%s\r\n", len(body), body)
		redisText(w)
	}
}

func (address redis) consumer() func(func([]byte)) {
	w := dial(string(address))
	read := []string{"XREADGROUP", "GROUP", "c", w.socket.LocalAddr().String(), "COUNT", strconv.Itoa(window), "BLOCK", "0", "STREAMS", "bench", ">"}
	return func(received func([]byte)) {
		for redisCommand(w, read...); ; {
			w.expect("*1")
			w.expect("*2")
			redisText(w)
			acknowledge := []string{"XACK", "bench", "c"}
			for left := number(w.expect("*")); left > 0; left-- {
				w.expect("*2")
				acknowledge = append(acknowledge, string(redisText(w)))
				w.expect("*2")
				redisText(w)
				received(redisText(w))
			}
			redisCommand(w, acknowledge...)
			redisCommand(w, read...)
			w.expect(":")
		}
	}
}
