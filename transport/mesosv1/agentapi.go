package mesosv1

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// AgentAPI serves an agent's POST /api/v1, and /state, /flags, /files/…, /metrics, /metrics/snapshot and /health, also under /slave(1).
// Protect it with [Access], because it shows every task and its output.
type AgentAPI struct {
	Files   Sandboxes
	Version string // "": 1.12.0, whose API this is
	// Authorize returns an error if a request is not allowed; see acl.Rules.Authorize. It is asked about flags, metrics, each row of the
	// state, and sandboxes. A sandbox is judged by the user of its command, or else by the user of its framework. Tasks and executors are
	// shown only to those who may also read their sandbox. nil: everything is allowed.
	Authorize func(master.Request) error
	// MayRead returns an error if a principal may not read the files of a framework's tasks. The caller gets the error. Other answers omit
	// such a framework. It is asked in addition to Authorize. nil: it allows everything.
	MayRead func(ctx context.Context, principal string, f offer.FrameworkID) error
	// Do runs a function with the agent's machine: host.AgentNode.Do. nil: only calls about files, health and version are served.
	Do func(ctx context.Context, f func(*agent.Machine)) error
	// MoreMetrics adds text in the format of Prometheus to GET /metrics. It may be nil.
	MoreMetrics func(io.Writer)
}

// agentReader reads the calls, which are short.
var agentReader = Wrap(nil, Options{Body: 64 << 10})

// ServeHTTP serves the paths that AgentAPI names.
func (a AgentAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch at := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/slave(1)"), "/"); {
	case at == "/health":
		w.WriteHeader(http.StatusOK)
	case at == "/api/v1", at == "/api/v1/operator": // pymesos uses the second path
		a.serve(w, r)
	case at == outputPath:
		a.serveOutput(w, r)
	default:
		a.serveRoute(w, r, at)
	}
}

func (a AgentAPI) serve(w http.ResponseWriter, r *http.Request) {
	c, err := readCall(agentReader, w, r, decodeAgentCall)
	if err != nil {
		answerError(w, err)
		return
	}
	how, err := agentReader.answerForm(r)
	if err != nil {
		answerError(w, err)
		return
	}
	fields, err := a.answer(r.Context(), c)
	if err != nil {
		answerError(w, refuse(agentStatus(err), "%v", err))
		return
	}
	answer, err := wire.EncodeAs("agent.Response", nil, how, func(o *wire.Object) {
		wire.Text(o, "type", &c.kind, wire.Must)
		wire.Message(o, strings.ToLower(c.kind), wire.Must, fields)
	})
	answerWith(w, r, how.Content, answer, err)
}

// agentCall is a call to an agent. Only calls about files have parameters.
type agentCall struct {
	kind, path     string
	offset, length int64
}

func decodeAgentCall(content string, b []byte) (c agentCall, err error) {
	c.length = MaxRead
	err = wire.DecodeRequest(content, "agent.Call", b, c.fields)
	return c, err
}

func (c *agentCall) fields(o *wire.Object) {
	wire.Text(o, "type", &c.kind, wire.Must)
	switch c.kind {
	case "GET_METRICS":
		wire.Message(o, "get_metrics", wire.Must, func(*wire.Object) {}) // the timeout in it is ignored
	case "LIST_FILES":
		wire.Message(o, "list_files", wire.Must, func(o *wire.Object) { wire.Text(o, "path", &c.path, wire.Must) })
	case "READ_FILE":
		wire.Message(o, "read_file", wire.Must, func(o *wire.Object) {
			wire.Text(o, "path", &c.path, wire.Must)
			wire.Number(o, "offset", &c.offset, wire.Must)
			wire.Number(o, "length", &c.length, wire.May)
		})
	}
}

// answer carries out a call and returns a function that lists the fields of the answer.
func (a AgentAPI) answer(ctx context.Context, c agentCall) (func(*wire.Object), error) {
	switch c.kind {
	case "GET_HEALTH":
		healthy := true
		return func(o *wire.Object) { wire.Flag(o, "healthy", &healthy) }, nil
	case "GET_VERSION":
		return func(o *wire.Object) { wire.VersionResult(o, &master.VersionResult{Version: a.Version}) }, nil
	case "LIST_FILES":
		files, err := a.listFiles(ctx, c.path)
		return func(o *wire.Object) { wire.List(o, "file_infos", &files, fileRow) }, err
	case "READ_FILE":
		name, err := a.permit(ctx, c.path)
		if err != nil {
			return nil, err
		}
		data, size, err := a.Files.ReadFile(name, c.offset, c.length)
		return func(o *wire.Object) { fileData(o, &data, &size) }, err
	}
	read := agentReads[c.kind]
	if read == nil || a.Do == nil {
		return nil, fmt.Errorf("%w %.40q", errNoCall, c.kind)
	}
	v, err := a.viewFor(ctx, c.kind)
	return func(o *wire.Object) { read(o, &v) }, err
}

func fileRow(o *wire.Object, f *FileInfo) {
	mode, modified := unixMode(f.Mode), offer.Time(f.Modified.UnixNano())
	wire.Text(o, "path", &f.Path, wire.Must)
	wire.Number(o, "size", &f.Size, wire.Must)
	wire.TimeInfo(o, "mtime", &modified, wire.Must)
	wire.Number(o, "mode", &mode, wire.Must)
}

func fileData(o *wire.Object, data *[]byte, size *int64) {
	wire.Number(o, "size", size, wire.Must)
	wire.Blob(o, "data", data, wire.Must)
}

var (
	errNoCall     = errors.New("this agent does not serve the call")
	errMayNotRead = errors.New("you may not read these files")
)

// unixMode returns permissions and file type in the format of stat(2).
func unixMode(m fs.FileMode) uint32 {
	const regular, directory, link = 0o100000, 0o040000, 0o120000
	kind := uint32(0)
	switch m.Type() {
	case 0:
		kind = regular
	case fs.ModeDir:
		kind = directory
	case fs.ModeSymlink:
		kind = link
	}
	return kind | uint32(m.Perm())
}

func agentStatus(err error) int {
	switch {
	case errors.Is(err, ErrNoFile):
		return http.StatusNotFound
	case errors.Is(err, fs.ErrPermission), errors.Is(err, errMayNotRead), errors.Is(err, master.ErrUnauthorized):
		return http.StatusForbidden
	case errors.Is(err, errNoCall):
		return http.StatusNotImplemented
	case errors.Is(err, host.ErrEnded):
		return http.StatusServiceUnavailable
	}
	return http.StatusBadRequest
}
