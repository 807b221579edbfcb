package stream_test

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// A master serves from an HTTP/2 handler, which must not use its ResponseWriter after it has returned.
func ExampleTransport_Serve() {
	t := stream.New(nil)
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		control, buffer := http.NewResponseController(w), make([]byte, 16<<10)
		control.Flush()
		var inUse sync.RWMutex
		defer inUse.Lock() // waits for the last use of w, and refuses later ones
		use := func(f func() error) error {
			if !inUse.TryRLock() {
				return net.ErrClosed
			}
			defer inUse.RUnlock()
			return f()
		}
		t.Serve(stream.Stream{
			Send: func(piece []byte) error {
				return use(func() error { _, err := w.Write(piece); return cmp.Or(err, control.Flush()) })
			},
			Recv: func() ([]byte, error) { n, err := r.Body.Read(buffer); return buffer[:n], err },
			Close: func() error { // ends a Send and a Recv that wait for a frozen peer
				now := time.Now()
				return use(func() error { return errors.Join(control.SetReadDeadline(now), control.SetWriteDeadline(now)) })
			},
		}, "")
	}))
	web.EnableHTTP2 = true
	web.StartTLS()
	defer web.Close()

	remote := stream.New(func(ctx context.Context, _ msg.Node) (stream.Stream, error) {
		body, upload := io.Pipe()
		context.AfterFunc(ctx, func() { upload.Close() })
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, web.URL, body)
		check(err)
		answer, err := web.Client().Do(request)
		if err != nil {
			return stream.Stream{}, err
		}
		return stream.Framed(struct {
			io.ReadCloser
			io.Writer
		}{answer.Body, upload}), nil
	})

	worker := agent.Config{Info: msg.AgentInfo{Hostname: "worker-1", Resources: resource.MustParse("cpus:4;mem:1024")},
		Timeouts: agent.Timeouts{RegistrationBackoff: time.Millisecond}}
	ctx, cancel := context.WithCancel(context.Background())
	var nodes sync.WaitGroup
	nodes.Go(func() { check(host.RunMaster(ctx, t, master.Config{})) })
	nodes.Go(func() { check(host.RunAgent(ctx, t, worker, nil)) })
	check(host.RunScheduler(ctx, remote, msg.FrameworkInfo{Name: "first", Roles: []role.Name{"web"}}, firstOffer{}))
	cancel()
	nodes.Wait()
	// Output: an offer of worker-1
}
