package daemon

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTasksGetTheAdvertisedAddressIfTheMachineHasIt(t *testing.T) {
	var own []net.Addr
	for _, ip := range []string{"127.0.1.1", "198.51.100.15", "192.0.2.11"} {
		own = append(own, &net.IPNet{IP: net.ParseIP(ip)})
	}

	for advertised, want := range map[string]string{
		"192.0.2.11":  "192.0.2.11",
		"203.0.113.7": "", // behind NAT
		"127.0.1.1":   "",
	} {
		require.Equal(t, want, firstNamed(own, []net.IP{net.ParseIP(advertised)}), advertised)
	}
}
