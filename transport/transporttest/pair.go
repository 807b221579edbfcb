package transporttest

import (
	"cmp"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
)

// A Pair is the two sides of a network. The suite opens one node on the server, and several on the client.
type Pair struct {
	Server, Client transport.Transport
	// Address is the name of the server's node, which the client dials. "": "master".
	Address msg.Node
	// Principal is the name that the server authenticates for the client; "": none. The names of the client's nodes begin with it and
	// a slash.
	Principal string
}

// A trial is one run of a check. The main parts in each check are called a and b.
type trial struct {
	Harness
	served msg.Node // the part that is on the server of a Pair; "": all are on the transport of Open
}

func (h Harness) trials() (list []trial) {
	if h.Open != nil {
		list = append(list, trial{h, ""})
	}
	if h.Pair != nil {
		list = append(list, trial{h, "b"}, trial{h, "a"})
	}
	return list
}

// network has the transports of a trial.
type network struct {
	Pair
	served msg.Node
}

func (h trial) network(t TB) network {
	t.Helper()
	if h.served == "" {
		return network{Pair: Pair{Client: h.Open()}}
	}
	p := h.Pair(t)
	if p.Server == nil || p.Client == nil {
		t.Fatalf("transporttest: Harness.Pair must return a Server and a Client")
	}
	return network{p, h.served}
}

// place returns the transport and the node's name for a part.
func (n network) place(part msg.Node) (transport.Transport, msg.Node) {
	switch {
	case part == n.served:
		return n.Server, cmp.Or(n.Address, host.DefaultMaster)
	case n.Principal != "":
		return n.Client, msg.Node(n.Principal) + "/" + part
	}
	return n.Client, part
}

// scope is a TB that collects its own clean-ups.
type scope struct {
	TB
	cleanups []func()
}

func (s *scope) Cleanup(f func()) { s.cleanups = append(s.cleanups, f) }

// scoped calls f, and cleans up after it at once. If f ends the test, the test cleans up.
func scoped(t TB, f func(TB)) {
	s := &scope{TB: t}
	t.Cleanup(s.clean)
	f(s)
	s.clean()
}

func (s *scope) clean() {
	for _, f := range s.cleanups {
		defer f()
	}
	s.cleanups = nil
}
