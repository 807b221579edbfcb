package daemon

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/registry"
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
			if err == nil {
				s.unhealthy.Store(nil)
			} else {
				s.unhealthy.Store(&err)
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}

// ownDirectory is a registry whose Commit waits until its disk returns. The master still resigns in time. Its process could not exit
// earlier anyway, so it keeps its port open, and tells probes the cause.
type ownDirectory struct{ registry.Store }

func (d ownDirectory) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	return d.Store.Commit(context.WithoutCancel(ctx), at, ops)
}

var errResigned = errors.New("the master has resigned, because it could not store a change; check the registry's disk")

// registryFailure returns nil while a write merely hangs, because probes would restart a master that still starts tasks.
func (c *nodes) registryFailure(hasElection bool) error {
	if cause := c.unhealthy.Load(); cause != nil {
		return *cause
	}

	// After an election, such a master becomes a standby. Any other exits, but only when its write returns.
	if _, err := c.master.Ended(); !hasElection && errors.Is(err, master.ErrResigned) {
		return errResigned
	}
	return nil
}

// withHealth answers probes with the cause while the registry does not work. If no master leads then, it tells operators the cause, too.
func (c *nodes) withHealth(hasElection bool, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cause := c.registryFailure(hasElection); cause != nil {
			path := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/master"), "/")
			if path == "/health" || (path == "/api/v1" || strings.HasPrefix(path, runs.Path)) && c.leader.Node() == "" && !c.master.Leading() {
				w.Header().Set("Retry-After", "1")
				http.Error(w, "The registry does not work: "+cause.Error(), http.StatusServiceUnavailable)
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}
