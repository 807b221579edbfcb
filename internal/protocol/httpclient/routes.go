package httpclient

import (
	"net/http"
	"sync"
)

// A 404 has two meanings. At the first contact the URL is wrong, or the server lacks the route, and the client must fail at once. But a proxy
// such as Traefik also answers 404 while the server behind it restarts. So a client retries a 404 on a route that has worked before.

// Unrouted reports whether an answer may come from a proxy that has no route to a master. Such a request has had no effect.
func Unrouted(r *Refusal) bool {
	return r.Code == http.StatusNotFound && !r.HasCause(CauseNoSuchPath)
}

// Routes remembers the routes that have worked. The zero value is ready for use by several goroutines, and nil remembers nothing.
type Routes struct {
	worked sync.Map // by route
}

// Add records that a master has served a route.
func (r *Routes) Add(route string) {
	if r != nil {
		r.worked.Store(route, true)
	}
}

// HasWorked reports whether a master has served a route.
func (r *Routes) HasWorked(route string) bool {
	if r == nil {
		return false
	}

	_, found := r.worked.Load(route)
	return found
}
