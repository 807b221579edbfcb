package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
)

// server is a checked Server.
type server struct {
	Server
	at          *net.TCPAddr // of Listen
	certificate *certificate // nil: plain HTTP
	name        string       // of this machine, as its certificate has it; "": the system's
}

// Check returns the ConfigError that a start with these settings would return. It opens no port.
func (cfg Server) Check() error {
	cfg.Log = nil
	_, err := newServer(cfg)
	return err
}

func newServer(cfg Server) (s *server, err error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	s = &server{Server: cfg}
	if s.at, err = net.ResolveTCPAddr("tcp", cmp.Or(cfg.Listen, "127.0.0.1:0")); err != nil {
		return nil, &ConfigError{"Listen", fmt.Errorf("%w; want HOST:PORT, such as 127.0.0.1:5050", err)}
	}
	switch host, port, err := net.SplitHostPort(cfg.Advertise); {
	case cfg.Advertise != "" && (err != nil || host == "" || port == ""):
		return nil, &ConfigError{"Advertise", fmt.Errorf("want HOST:PORT, such as 10.0.0.1:5050, not %q", cfg.Advertise)}
	case !s.at.IP.IsLoopback() && !cfg.Access.Insecure && len(cfg.Access.Credentials) == 0:
		return nil, &ConfigError{"Listen", fmt.Errorf("%s without credentials: %w", cfg.Listen, ErrExposed)}
	case cfg.Authorize != nil && len(cfg.Access.Credentials) == 0:
		return nil, &ConfigError{"Authorize", errors.New("needs credentials: without authentication a client could claim to be any principal")}
	}
	if s.certificate, err = newCertificate(cfg); err != nil {
		return nil, &ConfigError{"CertFile", err}
	}
	if host, _, _ := net.SplitHostPort(cfg.Listen); s.certificate != nil && !s.at.IP.IsLoopback() && net.ParseIP(host) == nil {
		s.name = host
	}
	return s, nil
}

// listen listens at Listen until the nodes stop. If wish is not 0, it takes that port instead, or any free one.
func (c *nodes) listen(wish int) (net.Listener, error) {
	at := *c.at
	at.Port = cmp.Or(wish, at.Port)
	l, err := net.ListenTCP("tcp", &at)
	if at.Port = 0; err != nil && wish != 0 {
		l, err = net.ListenTCP("tcp", &at)
	}
	if err != nil {
		return nil, &ConfigError{"Listen", fmt.Errorf("%w; use port 0 to get a free port", err)}
	}
	c.closeLast(l.Close)
	return l, nil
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
func (s *server) hostname() string {
	name, err := os.Hostname()
	if err != nil {
		name = "localhost"
	}
	return cmp.Or(s.name, name)
}

// address returns the host:port at which others reach l. With a certificate the host is a name in the certificate, if it has one.
func (s *server) address(l net.Listener) string {
	at := l.Addr().(*net.TCPAddr)
	host := reachable(at.IP).String()
	if c := s.certificate; s.name != "" || c != nil && !c.has(host) && c.has(s.hostname()) {
		host = s.hostname()
	}
	return net.JoinHostPort(host, strconv.Itoa(at.Port))
}

// url returns the URL of an address of this machine.
func (s *server) url(address string) string {
	if s.certificate == nil {
		return "http://" + address
	}
	if host, _, _ := net.SplitHostPort(address); !s.certificate.has(host) {
		s.Log.Warn("clients will refuse the certificate: it is for another name", "here", host, "cure", "listen on the name that the certificate has")
	}
	return "https://" + address
}
