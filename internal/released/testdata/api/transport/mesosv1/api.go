package mesosv1

import context "context"
import fmt "fmt"
import offer "github.com/proffer-go/proffer/offer"
import agent "github.com/proffer-go/proffer/offer/agent"
import framework "github.com/proffer-go/proffer/offer/framework"
import master "github.com/proffer-go/proffer/offer/master"
import msg "github.com/proffer-go/proffer/offer/msg"
import transport "github.com/proffer-go/proffer/transport"
import host "github.com/proffer-go/proffer/transport/host"
import io "io"
import fs "io/fs"
import http "net/http"
import time "time"

type Access struct {
	Credentials []Credential
	Insecure    bool
	Realm       string
}

func (Access) Protect(next http.Handler) http.Handler { panic(0) }

type AgentAPI struct {
	Files     Sandboxes
	Version   string
	Authorize func(master.Request) error
	MayRead   func(ctx context.Context, principal string, f offer.FrameworkID) error
	Do        func(ctx context.Context, f func(*agent.Machine)) error
}

func (AgentAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) { panic(0) }

type AgentClient struct {
	URL      string
	HTTP     Doer
	User     string
	Password string
	Timeout  time.Duration
}

func (*AgentClient) ReadFile(ctx context.Context, name string, offset int64) (data []byte, size int64, err error) {
	panic(0)
}

func (*AgentClient) Copy(ctx context.Context, w io.Writer, name string, ended <-chan struct{}) error {
	panic(0)
}

func (*AgentClient) CopyPatiently(ctx context.Context, w io.Writer, name string, ended <-chan struct{}, keepWaiting func(error) bool) error {
	panic(0)
}

type Client struct {
	URL      string
	HTTP     Doer
	User     string
	Password string
	Protobuf bool
	Timeout  time.Duration
}

func (*Client) Subscribe(ctx context.Context, sub msg.Subscribe) (*Stream, error) { panic(0) }

func (*Client) Open(_ context.Context, _ msg.Node, in transport.Inbox) (transport.Port, error) {
	panic(0)
}

func (*Client) Ask(ctx context.Context, call msg.OperatorCall) (master.Result, error) { panic(0) }

func (*Client) Follow(ctx context.Context, first func(master.StateResult) error, next func(master.Event) error) error {
	panic(0)
}

type Credential struct {
	Principal string "json:\"principal\""
	Secret    string "json:\"secret\""
}

func (Credential) Format(f fmt.State, _ rune) { panic(0) }

type Doer interface {
	Do(r *http.Request) (*http.Response, error)
}

var ErrCredentials error

var ErrEnvironment error

var ErrMalformed error

var ErrNoAgent error

var ErrNoFile error

var ErrPath error

var ErrRefused error

var ErrSilent error

var ErrSubscription error

type ExecutorAPI struct{ _ [0]func() }

func (*ExecutorAPI) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	panic(0)
}

func (*ExecutorAPI) Handler(access Access, others http.Handler) http.Handler { panic(0) }

func (*ExecutorAPI) Env(s agent.Start) []msg.EnvVar { panic(0) }

type ExecutorClient struct{ HTTP Doer }

func (ExecutorClient) Run(ctx context.Context, e framework.Executor, opts ...host.Option) error {
	panic(0)
}

type FileInfo struct {
	Path     string
	Size     int64
	Modified time.Time
	Mode     fs.FileMode
}

const MaxRead = 1048576

type MissingError struct {
	Replaced int64
	Dropped  int64
}

func (*MissingError) Error() string { panic(0) }

type Options struct {
	Leading      func() bool
	Leader       func() string
	Hand         func(e msg.Envelope, answered func(error))
	Ask          func(ctx context.Context, principal string, call msg.OperatorCall) (master.Result, error)
	Follow       func(ctx context.Context, principal string, queue int, first func(master.EventsResult) error, next func(master.Event) error) error
	Address      string
	Version      string
	Files        *Sandboxes
	ExecutorKey  []byte
	Body         int64
	Streams      int
	ReadTimeout  time.Duration
	WriteTimeout time.Duration
}

func ParseCredentials(data []byte) ([]Credential, error) { panic(0) }

func Principal(ctx context.Context) string { panic(0) }

func ReadCredentials(file string) ([]Credential, error) { panic(0) }

func RunExecutor(ctx context.Context, e framework.Executor, opts ...host.Option) error { panic(0) }

type Sandboxes struct{ WorkDir string }

func (Sandboxes) ReadFile(name string, offset int64, length int64) (data []byte, size int64, err error) {
	panic(0)
}

func (Sandboxes) ListFiles(name string) ([]FileInfo, error) { panic(0) }

type Server struct{ _ [0]func() }

func (*Server) ReadFile(ctx context.Context, agent msg.Node, name string, offset int64, length int64) (msg.FileData, error) {
	panic(0)
}

func (*Server) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	panic(0)
}

func (*Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { panic(0) }

type StatusError struct {
	Code       int
	Text       string
	RetryAfter time.Duration
	Proxy      string
}

func (*StatusError) Error() string { panic(0) }

type Stream struct {
	Subscribed msg.Subscribed
	_          [0]func()
}

func (*Stream) Next() (msg.Message, error) { panic(0) }

func (*Stream) Call(ctx context.Context, call msg.Message) error { panic(0) }

func (*Stream) Close() error { panic(0) }

func WithPrincipal(ctx context.Context, principal string) context.Context { panic(0) }

func Wrap(inner transport.Transport, o Options) *Server { panic(0) }

func WrapAgent(inner transport.Transport, address string, o Options) *ExecutorAPI { panic(0) }
