package client

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnExpiredCertificateIsStillRead(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()

	client := server.Client()
	client.Transport.(*http.Transport).TLSClientConfig.Time = func() time.Time { return server.Certificate().NotAfter.Add(time.Hour) }
	require.True(t, server.Certificate().Equal(certificateAt(t.Context(), client, server.URL)))
}
