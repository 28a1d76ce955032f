package rustqueue

import "syscall"

const tcpUserTimeout = 18 // TCP_USER_TIMEOUT, which the package syscall lacks

func detectDeadConnection(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		// A sandbox such as gVisor may refuse the option, and the connection works without it.
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(deadConnectionTimeout.Milliseconds()))
	})
}
