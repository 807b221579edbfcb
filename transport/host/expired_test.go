package host_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

func TestAnExpiredCertificateIsLoggedOnce(t *testing.T) {
	var logged bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		expired := &x509.Certificate{Raw: []byte{1}, NotAfter: time.Now().Add(-time.Hour)}
		links := stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
			_, err := expired.Verify(x509.VerifyOptions{Roots: x509.NewCertPool()})
			return stream.Stream{}, err
		})

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()

		log := host.WithLogger(slog.New(slog.NewTextHandler(&logged, nil)))
		require.NoError(t, host.RunAgent(ctx, links, agent.Config{Info: msg.AgentInfo{Hostname: "w"}}, nil, log))
	})

	require.Equal(t, 1, strings.Count(logged.String(), "has expired"), logged.String())
}
