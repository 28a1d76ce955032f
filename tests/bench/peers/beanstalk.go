package main

import "bytes"

// The tube "default". A connection stands still while it waits for a job, so a consumer holds one at a time; its deletion and the
// next reservation leave together.
type beanstalk string

func (address beanstalk) prepare() { dial(string(address)) }

func (address beanstalk) publisher() func([]byte) {
	w := dial(string(address))
	return func(body []byte) {
		w.say("put 0 0 60 %d\r\n%s\r\n", len(body), body)
		w.expect("INSERTED")
	}
}

func (address beanstalk) consumer() func(func([]byte)) {
	w := dial(string(address))
	return func(received func([]byte)) {
		for w.say("reserve\r\n"); ; {
			words := bytes.Fields(w.expect("RESERVED"))
			w.say("delete %s\r\nreserve\r\n", words[0])
			received(w.block(words[1]))
			w.expect("DELETED")
		}
	}
}
