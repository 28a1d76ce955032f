//go:build !linux

package rustqueue

import "syscall"

// detectDeadConnection leaves it to TCP's keepalive, because only Linux has TCP_USER_TIMEOUT.
func detectDeadConnection(_, _ string, _ syscall.RawConn) error { return nil }
