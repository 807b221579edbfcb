package mesosv1_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// hastyScheduler asks about many tasks at once, and stops when it has all answers.
type hastyScheduler struct {
	framework.NopScheduler
	open int
}

func (s *hastyScheduler) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	for n := range s.open {
		_ = d.Reconcile(msg.TaskRef{Task: msg.TaskID(fmt.Sprint(n))})
	}
}

func (s *hastyScheduler) StatusUpdate(d framework.Driver, _ msg.TaskStatus) {
	if s.open--; s.open == 0 {
		d.Stop(false)
	}
}

func (s *hastyScheduler) Disconnected(d framework.Driver) { d.Abort() }

// docs/http.md §4 a scheduler that is faster than its master is slowed down, and keeps its subscription.
func TestFastSchedulerKeepsItsSubscription(t *testing.T) {
	links := httplink.New(httplink.Config{})
	api, routes := mesosv1.Wrap(links, mesosv1.Options{}), http.NewServeMux()
	routes.Handle("/", api)
	routes.Handle(httplink.Path, links.Handler(nil))
	server := httptest.NewServer(routes)
	defer server.Close()
	address := msg.Node(strings.TrimPrefix(server.URL, "http://"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	node, err := host.OpenMaster(ctx, api, master.Config{}, host.As(address), host.Inbound(100), host.Observe(func(o host.Observation) {
		if _, is := o.What.(host.Delivered); is {
			time.Sleep(time.Millisecond)
		}
	}))
	require.NoError(t, err)
	running.Go(func() { _ = node.Run(ctx) })
	require.Eventually(t, node.Leading, waitFor, tick)
	for name, tr := range map[string]transport.Transport{"HTTP": &mesosv1.Client{URL: server.URL}, "link": httplink.New(httplink.Config{})} {
		s := &hastyScheduler{open: 400}
		require.NoError(t, host.RunScheduler(ctx, tr, msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"r"}}, s, host.Leader(address)), name)
		require.Zero(t, s.open, name)
	}
}
