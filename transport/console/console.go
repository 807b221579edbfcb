package console

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"strings"
	"sync"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

//go:embed static
var files embed.FS

var errClosed = errors.New("console: closed")

// Options configures a [Console]. The zero value is valid.
type Options struct {
	// Authorize returns an error if a principal may not read the output of a task, or see its command and status message. It is asked about
	// master.AccessSandbox for the user that the task runs as, so master.Config.Authorize fits. It must be safe for concurrent use.
	// If it and MayRead are nil, all viewers of a task may read these.
	Authorize func(master.Request) error
	// MayRead is like Authorize, for all tasks of a framework. If both are set, both must agree.
	MayRead func(ctx context.Context, principal string, f offer.FrameworkID) error
	// AllowChanges lets the viewers of [Embed] change the cluster, as far as master.Config.Authorize agrees: set weights and quota, drain
	// agents, remove frameworks, and so on. [New] ignores it.
	AllowChanges bool
}

// Console serves the web page of one master. Make one with [Embed] or [New], and call [Console.Close] at the end.
type Console struct {
	node  *host.MasterNode
	api   *mesosv1.Server
	o     Options
	pages *http.ServeMux

	embedded *operatorAccess // nil unless Embed made it

	history   *history
	turn      turn
	shutdowns shutdowns

	mu     sync.Mutex
	feeds  map[string]*feed // by principal
	closed bool
}

// New returns the page for the master that runs on node. Requests that are not for the page go to api. That serves operators and
// /metrics only if it has [mesosv1.Options.Ask].
func New(node *host.MasterNode, api *mesosv1.Server, o Options) *Console {
	c := &Console{node: node, api: api, o: o, pages: http.NewServeMux(), feeds: map[string]*feed{}, history: newHistory(node),
		turn: make(turn, 1)}
	c.shutdowns.serving = map[*http.Server]context.Context{}

	static, err := fs.Sub(files, "static")
	if err != nil {
		panic(err) // cannot happen: the directory is embedded
	}
	c.pages.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, static, "page.html") })
	c.pages.Handle("GET /console/", http.StripPrefix("/console/", http.FileServerFS(static)))
	c.pages.HandleFunc("GET /console/live", c.live)
	c.pages.HandleFunc("GET /console/output", c.output)
	c.pages.HandleFunc("GET /console/history", c.serveHistory)
	c.pages.HandleFunc("GET /console/whatif", c.whatIf)
	return c
}

// Close stops reading from the master. Running requests end with their connections. After [Embed], it also ends the operators'
// streams of events, and refuses new requests.
func (c *Console) Close() error {
	if c.embedded != nil {
		c.embedded.close()
	}

	c.closeFeeds()
	c.history.close()
	return nil
}

// policy allows the page to load only its own files. Other pages cannot show it in a frame.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
	"form-action 'none'; frame-ancestors 'none'"

// ServeHTTP serves GET / and all paths below /console/. It passes all other requests to the API.
//
// A browser adds the user's credentials to each request, even if a page of another site sends the request. So requests with credentials that
// change something are refused if they come from another site. After [Embed], every request may have credentials.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.shutdowns.watch(r.Context()) // early, because a server does not report a Shutdown that has already begun

	if c.embedded != nil || mesosv1.Principal(r.Context()) != "" {
		if err := http.NewCrossOriginProtection().Check(r); err != nil {
			http.Error(w, "A page of another site made this request: "+err.Error(), http.StatusForbidden)
			return
		}
	}

	if c.embedded != nil {
		c.serveEmbedded(w, r)
		return
	}
	c.serve(w, r)
}

func (c *Console) serve(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/" && !strings.HasPrefix(r.URL.Path, "/console/") {
		c.api.ServeHTTP(w, r)
		return
	}
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-cache")
	c.pages.ServeHTTP(w, r)
}

// turn lets one goroutine at a time copy the cluster's state or its allocator, so that many viewers cost bounded memory.
type turn chan struct{}

// take waits for the turn. done ends it, and may be called again. The error is the context's.
func (t turn) take(ctx context.Context) (done func(), err error) {
	select {
	case t <- struct{}{}:
		return sync.OnceFunc(func() { <-t }), nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func cmpText[T ~string](a, b T) int { return cmp.Compare(a, b) }

// answer writes a JSON document, or an error as text.
func answer(w http.ResponseWriter, document any, status int, err error) {
	if err != nil {
		http.Error(w, err.Error(), status)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(document)
}
