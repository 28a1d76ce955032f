// Package utils classifies errors as Kodo does.
package utils

import "strings"

// IsConnectionError reports whether Kodo tries its next producer after this error. It decides by the text alone.
func IsConnectionError(err error) bool {
	for _, fragment := range []string{"not connected", "connection reset by peer", "broken pipe", "EOF", "use of closed network connection"} {
		if strings.Contains(err.Error(), fragment) {
			return true
		}
	}
	return false
}
