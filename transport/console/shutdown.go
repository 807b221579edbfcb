package console

import (
	"context"
	"net/http"
	"sync"
)

// shutdowns ends streams of events when their HTTP server shuts down. Otherwise http.Server.Shutdown would wait for them for ever.
type shutdowns struct {
	mu      sync.Mutex
	serving map[*http.Server]context.Context // each ends at the Shutdown of its server
}

// watch returns a context that ends when the server of a request shuts down.
func (s *shutdowns) watch(request context.Context) context.Context {
	server, known := request.Value(http.ServerContextKey).(*http.Server)
	if !known {
		return context.Background()
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.serving[server] == nil { // only once, because a server never forgets such a function
		serving, end := context.WithCancel(context.Background())
		server.RegisterOnShutdown(end)
		s.serving[server] = serving
	}
	return s.serving[server]
}
