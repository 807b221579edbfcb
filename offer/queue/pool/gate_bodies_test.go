package pool_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A gatedServer is a real HTTP server in virtual time, with the gate of docs/gate.md. It is its own listener.
type gatedServer struct {
	conns   chan net.Conn
	client  http.Client
	handled atomic.Int64
}

func onGatedServer(t *testing.T, httpVersion int, test func(*testing.T, *gatedServer)) {
	synctest.Test(t, func(t *testing.T) {
		protocols := new(http.Protocols)
		protocols.SetHTTP1(httpVersion == 1)
		protocols.SetUnencryptedHTTP2(httpVersion == 2)

		s := &gatedServer{conns: make(chan net.Conn)}
		s.client.Transport = &http.Transport{Protocols: protocols, DialContext: s.dial}
		server := &http.Server{Protocols: protocols, Handler: gate(s.handle)}
		go server.Serve(s)
		t.Cleanup(func() {
			server.Close()
			time.Sleep(time.Minute) // for the connections' goroutines
		})

		test(t, s)
	})
}

func (s *gatedServer) Addr() net.Addr { return &net.TCPAddr{} }

func (s *gatedServer) Close() error {
	close(s.conns)
	return nil
}

func (s *gatedServer) Accept() (net.Conn, error) {
	conn, open := <-s.conns
	if !open {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (s *gatedServer) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	s.conns <- far
	return near, nil
}

// handle works for 50 ms, and needs the whole body.
func (s *gatedServer) handle(w http.ResponseWriter, r *http.Request) {
	s.handled.Add(1)
	time.Sleep(50 * time.Millisecond)

	if size, _ := io.Copy(io.Discard, r.Body); size != r.ContentLength {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

// post begins a request. Its status is 0 if there is no response.
func (s *gatedServer) post(ctx context.Context, tenant string, size int) <-chan int {
	request, _ := http.NewRequestWithContext(ctx, "POST", "http://gate.test", bytes.NewReader(make([]byte, size)))
	request.Header.Set("Tenant", tenant)

	status := make(chan int, 1)
	go func() {
		defer close(status)
		if response, err := s.client.Do(request); err == nil {
			response.Body.Close()
			status <- response.StatusCode
		}
	}()

	synctest.Wait()
	return status
}

func TestGateServesUploadsThatShareAConnection(t *testing.T) {
	onGatedServer(t, 2, func(t *testing.T, s *gatedServer) {
		var uploads []<-chan int
		for i := range 12 {
			uploads = append(uploads, s.post(t.Context(), fmt.Sprint(i/6), 400<<10))
		}
		for _, status := range uploads {
			require.Equal(t, http.StatusOK, <-status)
		}

		require.Equal(t, http.StatusOK, <-s.post(t.Context(), "ann", 4<<20))
		require.Equal(t, http.StatusRequestEntityTooLarge, <-s.post(t.Context(), "ann", 4<<20+1))
	})
}

func TestGateDropsAbandonedPosts(t *testing.T) {
	onGatedServer(t, 1, func(t *testing.T, s *gatedServer) {
		ctx, hangUp := context.WithCancel(t.Context())
		for range 10 {
			s.post(ctx, "ann", 100)
		}
		hangUp()

		time.Sleep(time.Minute)
		require.EqualValues(t, 2, s.handled.Load(), "only those that had a seat")
	})
}
