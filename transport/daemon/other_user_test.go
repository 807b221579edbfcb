package daemon_test

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/otheruser"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// docs/http.md §2: without credentials, another user of the machine reaches only the probes and the executors' endpoint.
func TestOtherUserNeedsCredentials(t *testing.T) {
	client := &http.Client{Transport: &http.Transport{DialContext: otheruser.Dialer(t).DialContext, DisableKeepAlives: true}}
	get := func(url string) (status int, text string) {
		r, err := http.NewRequest(http.MethodGet, url, nil)
		require.NoError(t, err)
		r.SetBasicAuth("ann", "x")

		answer, err := client.Do(r)
		require.NoError(t, err)
		defer answer.Body.Close()

		body, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		return answer.StatusCode, string(body)
	}

	for _, c := range []struct {
		access mesosv1.Access
		want   int
	}{
		{mesosv1.Access{}, http.StatusForbidden},
		{mesosv1.Access{Credentials: []mesosv1.Credential{{Principal: "ann", Secret: "x"}}}, http.StatusOK},
		{mesosv1.Access{Insecure: true}, http.StatusOK},
	} {
		cfg := daemon.LocalConfig{Server: daemon.Server{Access: c.access}, Worker: daemon.Worker{Resources: small}}
		cluster := started(t)(daemon.StartLocal(t.Context(), cfg)).Status()
		agent := cluster.Agents[0].URL

		for _, server := range []string{cluster.URL, agent} {
			status, text := get(server + "/state")
			require.Equal(t, c.want, status, text)
			if status == http.StatusForbidden {
				require.Contains(t, text, "give it credentials")
			}

			status, text = get(server + "/health")
			require.Equal(t, http.StatusOK, status, text)
		}

		status, text := get(agent + "/api/v1/executor")
		require.NotEqual(t, http.StatusForbidden, status, text)
	}
}
