package command

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
)

// listenAddress reads --listen. It accepts addresses other than loopback only if guarded is set: then clients need credentials, or the
// user has allowed everybody.
func listenAddress(text string, guarded bool) (*net.TCPAddr, error) {
	at, err := net.ResolveTCPAddr("tcp", text)
	if err == nil && text == "" {
		err = errors.New("the address is empty")
	}
	if err != nil {
		return nil, fmt.Errorf("--listen %q: %w; want HOST:PORT, such as 127.0.0.1:5050", text, err)
	}
	if !at.IP.IsLoopback() && !guarded {
		return nil, fmt.Errorf("--listen %s: other machines could run commands here; add --credentials FILE, or --insecure to allow this", text)
	}
	return at, nil
}

// listenNear listens n ports after at, or on any free port if that one is in use.
func listenNear(at *net.TCPAddr, n int) (*net.TCPListener, error) {
	near := *at
	if near.Port > 0 && near.Port+n < 1<<16 {
		near.Port += n
		if l, err := net.ListenTCP("tcp", &near); err == nil {
			return l, nil
		}
	}
	near.Port = 0
	return net.ListenTCP("tcp", &near)
}

// reachable returns an address at which clients reach a listener on ip. If it listens on all addresses, this is the first one that other
// machines can use.
func reachable(ip net.IP) net.IP {
	if len(ip) > 0 && !ip.IsUnspecified() {
		return ip
	}
	addresses, _ := net.InterfaceAddrs() // after an error only loopback remains
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && n.IP.To4() != nil {
			return n.IP
		}
	}
	return net.IPv4(127, 0, 0, 1)
}

// hostname returns the name of this machine.
func (cfg clusterConfig) hostname() string {
	name, err := os.Hostname()
	if err != nil {
		name = "localhost"
	}
	return cmp.Or(cfg.name, name)
}

// address returns the host:port at which others reach l. With a certificate the host is a name in the certificate, if it has one.
func (cfg clusterConfig) address(l net.Listener) string {
	at := l.Addr().(*net.TCPAddr)
	host := reachable(at.IP).String()
	if c := cfg.certificate; cfg.name != "" || c != nil && !c.has(host) && c.has(cfg.hostname()) {
		host = cfg.hostname()
	}
	return net.JoinHostPort(host, strconv.Itoa(at.Port))
}

// url returns the URL of an address of this machine.
func (cfg clusterConfig) url(address string) string {
	if cfg.certificate == nil {
		return "http://" + address
	}
	if host, _, _ := net.SplitHostPort(address); !cfg.certificate.has(host) {
		cfg.log.Warn("clients will refuse the certificate: it is for another name", "here", host, "cure", "name this machine in --listen as the certificate does")
	}
	return "https://" + address
}
