package otheruser

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
)

// Dialer returns a dialer whose sockets belong to UID. It skips the test if this user or this system cannot do that.
func Dialer(t testing.TB) *net.Dialer {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, syscall.NETLINK_INET_DIAG)
	if err != nil {
		t.Skip("it needs sock_diag: ", err)
	}
	defer syscall.Close(fd)

	if err := syscall.Fchown(fd, UID, UID); err != nil {
		t.Skip("it needs root: ", err)
	}

	return &net.Dialer{ControlContext: func(_ context.Context, _, _ string, c syscall.RawConn) (err error) {
		failure := c.Control(func(fd uintptr) { err = syscall.Fchown(int(fd), UID, UID) })
		return errors.Join(failure, err)
	}}
}
