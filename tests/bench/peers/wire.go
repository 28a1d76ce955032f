package main

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"strconv"
)

// A connection that sends what was written whenever it runs out of input. All protocols but AMQP stand on it and not on their
// client libraries, whose costs differ by more than those of the servers.
type wire struct {
	*bufio.Writer
	in     *bufio.Reader
	socket net.Conn
}

func dial(address string) *wire {
	w := &wire{socket: must(net.Dial("tcp", address))}
	w.Writer, w.in = bufio.NewWriterSize(w.socket, 64<<10), bufio.NewReaderSize(w, 256<<10)
	return w
}

func (w *wire) Read(into []byte) (int, error) {
	check(w.Flush())
	return w.socket.Read(into)
}

func (w *wire) say(format string, args ...any) { fmt.Fprintf(w.Writer, format, args...) }

// What take and line return holds until the next call of either.
func (w *wire) take(count int) []byte {
	taken := must(w.in.Peek(count))
	must(w.in.Discard(count))
	return taken
}

func (w *wire) line() []byte { return bytes.TrimRight(must(w.in.ReadSlice('\n')), "\r\n") }

// The rest of a line that has to begin so.
func (w *wire) expect(prefix string) []byte {
	line := w.line()
	if !bytes.HasPrefix(line, []byte(prefix)) {
		fail("%q instead of %q", line, prefix)
	}
	return line[len(prefix):]
}

// So many bytes, as a line said, and the end of theirs.
func (w *wire) block(count []byte) []byte {
	size := number(count)
	return w.take(size + 2)[:size]
}

func number(text []byte) int { return must(strconv.Atoi(string(text))) }
