//go:build !linux

package otheruser

import (
	"net"
	"testing"
)

// Dialer skips the test.
func Dialer(t testing.TB) *net.Dialer {
	t.Skip("only Linux names the user of a socket")
	return nil
}
