package daemon

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	healthInterval = 2 * time.Second
	healthTimeout  = 5 * time.Second
)

// watchHealth asks a registry again and again whether it works, and logs each change.
func (s *server) watchHealth(health func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() {
		for last := ""; ctx.Err() == nil; _ = sleep(ctx, healthInterval) {
			ask, cancel := context.WithTimeout(ctx, healthTimeout)
			err := health(ask)
			switch cancel(); {
			case ctx.Err() != nil:
				return
			case err != nil && err.Error() != last:
				last = err.Error()
				s.Log.Error("the registry does not work", "cause", err)
			case err == nil && last != "":
				last = ""
				s.Log.Info("the registry works again")
			}
			s.unhealthy.Store(err != nil)
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}

// withHealth answers probes while the registry does not work. Probes need no password, so only the log has the cause.
func (s *server) withHealth(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.unhealthy.Load() && strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/master"), "/") == "/health" {
			http.Error(w, "The registry does not work; the master's log says why.", http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}
