package httpclient

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A gateway is a listener in memory that can forget its connections without a reset.
type gateway struct {
	net.Listener
	accepted chan net.Conn
	epoch    atomic.Int64
	dials    atomic.Int64
}

func (g *gateway) dial(context.Context, string, string) (net.Conn, error) {
	g.dials.Add(1)
	client, server := net.Pipe()
	g.accepted <- server
	return forgettable{Conn: client, gateway: g, epoch: g.epoch.Load()}, nil
}

func (g *gateway) Accept() (net.Conn, error) {
	if conn, isOpen := <-g.accepted; isOpen {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (g *gateway) Close() error { close(g.accepted); return nil }
func (g *gateway) forget()      { g.epoch.Add(1) }

type forgettable struct {
	net.Conn
	gateway *gateway
	epoch   int64
}

func (c forgettable) Write(data []byte) (int, error) {
	if c.gateway.epoch.Load() != c.epoch {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

func TestDefaultClientLeavesADeadConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var onlyHTTP2 http.Protocols
		onlyHTTP2.SetUnencryptedHTTP2(true)

		g := &gateway{accepted: make(chan net.Conn)}
		server := &http.Server{Handler: http.NotFoundHandler(), Protocols: &onlyHTTP2}
		go func() { _ = server.Serve(g) }()
		defer server.Close()

		base := &http.Transport{DialContext: g.dial, Protocols: &onlyHTTP2}
		defer func(former http.RoundTripper) { http.DefaultTransport = former }(http.DefaultTransport)
		http.DefaultTransport = base

		get := func() error {
			client := Default()
			client.Timeout = 5 * time.Second
			answer, err := client.Get("http://master/")
			if err != nil {
				return err
			}
			return answer.Body.Close()
		}

		require.NoError(t, get())
		time.Sleep(time.Hour)
		require.NoError(t, get())
		require.EqualValues(t, 1, g.dials.Load(), "a healthy connection stays")

		g.forget()
		for began := time.Now(); get() != nil; {
			require.Less(t, time.Since(began), time.Minute)
		}
		require.True(t, base.HTTP2 == nil || base.HTTP2.SendPingTimeout == 0, "the program's transport is unchanged")
	})
}

func TestDefaultClientKeepsTheProgramsTransport(t *testing.T) {
	own := new(http.Transport)
	defer func(former http.RoundTripper) { http.DefaultClient.Transport = former }(http.DefaultClient.Transport)
	http.DefaultClient.Transport = own

	require.Same(t, own, Default().Transport)
}
