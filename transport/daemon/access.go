package daemon

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// access is who may use a daemon. SetAccess replaces it.
type access struct {
	mesosv1.Access
	authorize func(master.Request) error
	users     map[string]user // by principal
}

// user is a principal that has a credential until ctx ends.
type user struct {
	ctx    context.Context
	remove context.CancelFunc
}

// SetAccess replaces the credentials and the rules of a running daemon. It cannot turn either on or off. The requests and subscriptions
// of a principal that is no longer listed end. After an error nothing has changed.
func (d *Daemon) SetAccess(credentials []mesosv1.Credential, authorize func(master.Request) error) error {
	next := d.server.Access
	switch {
	case (len(credentials) == 0) != (len(next.Credentials) == 0):
		return &ConfigError{"Access", errors.New("only a restart can turn credentials on or off")}
	case (authorize == nil) != (d.server.Authorize == nil):
		return &ConfigError{"Authorize", errors.New("only a restart can turn rules on or off")}
	}
	next.Credentials = credentials
	d.changing.Lock()
	defer d.changing.Unlock()
	d.server.setAccess(next, authorize)
	return nil
}

func (s *server) setAccess(a mesosv1.Access, authorize func(master.Request) error) {
	a.Credentials = slices.Clone(a.Credentials)
	old, next := cmp.Or(s.access.Load(), &access{}), &access{a, authorize, map[string]user{}}
	for _, c := range a.Credentials {
		u, known := old.users[c.Principal]
		if !known {
			u.ctx, u.remove = context.WithCancel(context.Background())
		}
		next.users[c.Principal] = u
	}
	s.access.Store(next)
	for principal, u := range old.users {
		if _, stays := next.users[principal]; !stays {
			u.remove()
		}
	}
}

// rules returns a function that asks the latest rules, or nil if everybody may do everything.
func (s *server) rules() func(master.Request) error {
	if s.Authorize == nil {
		return nil
	}
	return func(r master.Request) error {
		if s.local && r.Action == master.RegisterAgent && r.Principal == "" { // only agents of this process have no principal
			return nil
		}
		return s.access.Load().authorize(r)
	}
}

// protect lets guard check each request with the latest credentials, before next gets it.
func (s *server) protect(guard func(mesosv1.Access, http.Handler) http.Handler, next http.Handler) http.Handler {
	type guarded struct {
		*access
		handler http.Handler
	}
	var latest atomic.Pointer[guarded]
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g := latest.Load()
		if a := s.access.Load(); g == nil || g.access != a {
			g = &guarded{a, guard(a.Access, a.whileListed(next))}
			latest.Store(g)
		}
		g.handler.ServeHTTP(w, s.byOwnName(r))
	})
}

// whileListed ends a request when its principal is removed.
func (a *access) whileListed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if u, ok := a.users[mesosv1.Principal(r.Context())]; ok {
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(u.ctx, cancel)()
			r = r.WithContext(ctx)
		}
		next.ServeHTTP(w, r)
	})
}

// byOwnName lets a request use a name that the daemon was given. Without credentials, Access.Protect knows only localhost and the
// system's name.
func (s *server) byOwnName(r *http.Request) *http.Request {
	advertised, _, _ := net.SplitHostPort(s.Advertise)
	name := (&url.URL{Host: r.Host}).Hostname()
	if len(s.Access.Credentials) > 0 || s.Access.Insecure || !isName(name) || !strings.EqualFold(name, s.Hostname) && !strings.EqualFold(name, advertised) {
		return r
	}
	r = r.Clone(r.Context())
	r.Host = "localhost" + r.Host[len(name):]
	for i, origin := range r.Header["Origin"] {
		r.Header["Origin"][i] = strings.Replace(origin, "//"+name, "//localhost", 1)
	}
	return r
}
