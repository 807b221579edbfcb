package attach

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"
)

const (
	// clientPatience is how long a command waits for its client.
	clientPatience = time.Minute
	// closePatience is how long an agent that ends waits until its clients have the rest of their output.
	closePatience = 2 * time.Second
)

// Server is the side of an agent. The zero value is ready for use.
type Server struct {
	mu       sync.Mutex
	waiting  map[Task]*waiter
	sessions map[*Session]bool
}

// waiter is a command that waits for its client.
type waiter struct {
	ctx               context.Context
	digest, principal string
	client            chan *Session
}

// Await waits for the client of a task: the one with the secret for this digest. If the client logs in, it must do so as principal,
// unless that is "". Call Start or Close of the result.
func (v *Server) Await(ctx context.Context, t Task, digest, principal string) (*Session, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, clientPatience,
		fmt.Errorf("proffer run has not connected within %v; it must be able to reach the agent's port", clientPatience))
	defer cancel()
	w := &waiter{ctx, digest, principal, make(chan *Session)}
	v.mu.Lock()
	if v.waiting == nil {
		v.waiting, v.sessions = map[Task]*waiter{}, map[*Session]bool{}
	}
	v.waiting[t] = w
	v.mu.Unlock()
	defer func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		if v.waiting[t] == w {
			delete(v.waiting, t)
		}
	}()
	select {
	case s := <-w.client:
		return s, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Serve answers a request to Path, and returns when its connection has ended. principal is "" if the agent has no credentials.
func (v *Server) Serve(w http.ResponseWriter, r *http.Request, principal string) {
	query := r.URL.Query()
	terminal, err := terminalOf(query)
	if err != nil || r.Method != http.MethodPost || r.Header.Get("Upgrade") != protocol {
		http.Error(w, "Only proffer run uses this path. A proxy must pass its header Upgrade on.", http.StatusBadRequest)
		return
	}
	command, status := v.take(Task{query.Get("framework"), query.Get("task")}, r.Header.Get(secretHeader), principal)
	if command == nil {
		http.Error(w, "No command waits for this client. Only the client that has launched a command can connect, and only once.", status)
		return
	}
	socket, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, "The connection cannot be upgraded: "+err.Error(), http.StatusInternalServerError)
		return
	}
	_ = socket.SetDeadline(time.Time{})
	s := newSession(newConn(socket, buffered), terminal)
	defer s.Close()
	defer v.list(s)()
	// The session notices an error.
	_, _ = fmt.Fprintf(socket, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", protocol)
	select {
	case command.client <- s:
	case <-command.ctx.Done():
		return
	}
	select {
	case <-s.closed:
	case <-r.Context().Done(): // the user's login was removed
	}
}

// terminalOf returns the size of the terminal that a request asks for, or nil.
func terminalOf(query url.Values) (*size, error) {
	if !query.Has("rows") {
		return nil, nil
	}
	rows, err1 := strconv.ParseUint(query.Get("rows"), 10, 16)
	columns, err2 := strconv.ParseUint(query.Get("columns"), 10, 16)
	return &size{uint16(rows), uint16(columns)}, errors.Join(err1, err2)
}

// take returns the command for a client, which no other client can get afterwards. Or it returns the status of the refusal.
func (v *Server) take(t Task, secret, principal string) (*waiter, int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	w := v.waiting[t]
	if w == nil {
		return nil, http.StatusNotFound
	}
	stranger := principal != "" && w.principal != "" && principal != w.principal
	if subtle.ConstantTimeCompare([]byte(digestOf(secret)), []byte(w.digest)) != 1 || stranger {
		return nil, http.StatusForbidden
	}
	delete(v.waiting, t)
	return w, 0
}

// list registers a session, so that Close can end it.
func (v *Server) list(s *Session) (remove func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.sessions[s] = true
	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		delete(v.sessions, s)
	}
}

// Close ends all connections. Call it after the commands have ended.
func (v *Server) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), closePatience)
	defer cancel()
	v.mu.Lock()
	defer v.mu.Unlock()
	for s := range v.sessions {
		select {
		case <-s.closed:
		case <-ctx.Done():
			s.Close()
		}
	}
}
