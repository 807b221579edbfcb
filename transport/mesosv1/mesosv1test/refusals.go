package mesosv1test

import (
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"

	"github.com/proffer-go/proffer/internal/test/pace"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// This file adds refused HTTP calls to the report of a failure. They never reach the cluster, so it would have no sign of them.

const (
	keptRequest = 256 << 10 // bytes of a call; a larger one is named by its path
	keptReason  = 200       // bytes of an answer
)

// reportRefusals returns a handler that serves api, and notes each answer with an error status.
func (c *Cluster) reportRefusals(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x := &exchange{ResponseWriter: w, body: r.Body}
		observed := r.WithContext(r.Context())
		observed.Body = x
		api.ServeHTTP(x, observed)

		if x.isRefused() {
			reason, _, _ := strings.Cut(string(x.reason), "\n")
			text := fmt.Sprintf("%s is refused with %d %s: %q", nameOfCall(r, x.request), x.status, http.StatusText(x.status), reason)
			c.Do(func(o *offertest.Cluster) { pace.NoteRefused(o, text) })
		}
	})
}

// exchange is the body of a request, and the writer of its response. It keeps the beginning of the request, and of a refusal.
type exchange struct {
	http.ResponseWriter
	body io.ReadCloser

	wasRead bool
	request []byte
	status  int
	reason  []byte
}

func (x *exchange) isRefused() bool { return x.status >= http.StatusBadRequest }

func (x *exchange) Read(p []byte) (int, error) {
	n, err := x.body.Read(p)
	x.wasRead = true
	x.request = appendUpTo(keptRequest, x.request, p[:n])
	return n, err
}

func (x *exchange) Close() error { return x.body.Close() }

func (x *exchange) WriteHeader(status int) {
	x.status = status
	if x.isRefused() && !x.wasRead { // as without a leader. The HTTP server would now read and discard as much
		x.request, _ = io.ReadAll(io.LimitReader(x.body, keptRequest))
	}
	x.ResponseWriter.WriteHeader(status)
}

func (x *exchange) Write(p []byte) (int, error) {
	if x.isRefused() {
		x.reason = appendUpTo(keptReason, x.reason, p)
	}
	return x.ResponseWriter.Write(p)
}

// Unwrap lets an http.ResponseController flush, and set deadlines.
func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }

func appendUpTo(limit int, kept, more []byte) []byte {
	return append(kept, more[:min(len(more), limit-len(kept))]...)
}

// nameOfCall returns the type of a call with its tasks, or else its method and path.
func nameOfCall(r *http.Request, body []byte) string {
	content, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))

	switch strings.Trim(strings.TrimPrefix(r.URL.Path, "/master"), "/") {
	case "api/v1/scheduler":
		if call, err := wire.DecodeCall(content, body); err == nil {
			return call.Kind + tasksOf(call.Body)
		}
	case "api/v1":
		if call, err := wire.DecodeOperatorCall(content, body); err == nil {
			return call.Kind
		}
	}
	return r.Method + " " + r.URL.EscapedPath()
}

// tasksOf names the tasks that a call launches or kills.
func tasksOf(call msg.Message) string {
	var ids []string
	switch call := call.(type) {
	case msg.Kill:
		ids = append(ids, string(call.Task))
	case msg.Accept:
		for _, op := range call.Operations {
			for _, task := range op.Tasks() {
				ids = append(ids, string(task.ID))
			}
		}
	}

	if len(ids) == 0 {
		return ""
	}
	return " for " + strings.Join(ids, ", ")
}
