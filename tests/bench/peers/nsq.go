package main

import "encoding/binary"

type nsq string

func (address nsq) open() *wire {
	w := dial(string(address))
	w.say("  V2")
	return w
}

// The next answer or message.
func nsqFrame(w *wire) []byte {
	for {
		frame := w.take(int(binary.BigEndian.Uint32(w.take(4))))
		if frame[3] == 1 {
			fail("%s", frame[4:])
		}
		if string(frame[4:]) != "_heartbeat_" {
			return frame[4:]
		}
		w.say("NOP\n")
	}
}

func (address nsq) prepare() { address.consumer() }

func (address nsq) publisher() func([]byte) {
	w := address.open()
	return func(body []byte) {
		w.say("PUB bench\n%s%s", binary.BigEndian.AppendUint32(nil, uint32(len(body))), body)
		nsqFrame(w)
	}
}

func (address nsq) consumer() func(func([]byte)) {
	w := address.open()
	w.say("SUB bench c\n")
	nsqFrame(w)
	return func(received func([]byte)) {
		w.say("RDY %d\n", window)
		for {
			message := nsqFrame(w)
			w.say("FIN %s\n", message[10:26])
			received(message[26:])
		}
	}
}
