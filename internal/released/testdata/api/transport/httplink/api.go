package httplink

import context "context"
import tls "crypto/tls"
import msg "github.com/proffer-go/proffer/offer/msg"
import transport "github.com/proffer-go/proffer/transport"
import net "net"
import http "net/http"

type Config struct {
	TLS         *tls.Config
	Principal   string
	Secret      string
	Links       int
	DialContext func(ctx context.Context, network string, address string) (net.Conn, error)
}

var ErrHung error

var ErrRefused error

var ErrSilent error

type Leader struct{ _ struct{} }

func (*Leader) Set(node msg.Node) { panic(0) }

func (*Leader) Node() msg.Node { panic(0) }

func (*Leader) ServeHTTP(w http.ResponseWriter, r *http.Request) { panic(0) }

const LeaderPath = "/api/proffer/leader"

type Masters struct {
	Transport *Transport
	Addresses []msg.Node
	Agent     bool
	Failed    func(master msg.Node, cause error)
}

func (Masters) Detect(ctx context.Context, self msg.Node, found func(leader msg.Node)) (stop func(), err error) {
	panic(0)
}

func New(cfg Config) *Transport { panic(0) }

const Path = "/api/proffer/link"

type Transport struct{ _ [0]func() }

func (*Transport) Handler(principal func(*http.Request) string) http.Handler { panic(0) }

func (*Transport) SetSecret(secret string) { panic(0) }

func (*Transport) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	panic(0)
}
