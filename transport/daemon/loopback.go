package daemon

import (
	"net"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
)

// warnOfLoopback names a mistake that would otherwise show only when a client waits for a task's output.
func (s *server) warnOfLoopback(reported msg.AgentInfo, masters []string) {
	joinsElsewhere := len(masters) > 0 && !slices.ContainsFunc(masters, isOnThisMachine)
	if !joinsElsewhere || !net.ParseIP(reported.IP).IsLoopback() {
		return
	}

	s.Log.Warn("the agent reports a loopback address, so clients on other machines or in other containers cannot read the output of its tasks",
		"address", reported.IP, "cure", "listen on all addresses, such as :5051; without IPv4, also advertise an address")
}

// isOnThisMachine reports whether HOST:PORT can mean only this machine. It looks up no name.
func isOnThisMachine(address string) bool {
	host, _, _ := net.SplitHostPort(address) // an error: dialing reports it
	ip := net.ParseIP(host)
	return host == "" || host == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}
