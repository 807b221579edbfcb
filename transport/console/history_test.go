package console

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/role"
)

func TestHistoryWithoutSamples(t *testing.T) {
	c := startCluster(t, master.Config{Weights: []role.Weight{{Role: "a", Weight: 2}, {Role: "b", Weight: 3}}})
	require.Eventually(t, c.node.Leading, time.Minute, time.Millisecond)
	w := httptest.NewRecorder()
	(&Console{node: c.node, history: &history{}}).serveHistory(w, httptest.NewRequest(http.MethodGet, "/console/history", nil))
	require.Contains(t, w.Body.String(), `"b"`)
}
