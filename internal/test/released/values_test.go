package released_test

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/assert/yaml"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A program with commit bc11ffe3 wrote these files, with encoding/json and yaml.v3. Only the JSON has a job that shares a reserved GPU,
// and one that needs ports:2. In YAML, that release wrote weights and quota as {}.
func TestSavedQueuesAreRestored(t *testing.T) {
	for _, c := range []struct {
		file             string
		read             func([]byte, any) error
		waiting, running int
		weights, quota   string
	}{
		{"queue.json", json.Unmarshal, 2, 2, "{web: 3}", "web: guarantees {}, limits cpus:4; gpus:0"},
		{"queue.yaml", yaml.Unmarshal, 1, 1, "{}", ""},
	} {
		t.Run(c.file, func(t *testing.T) {
			text, err := os.ReadFile("testdata/bc11ffe3/values/" + c.file)
			require.NoError(t, err)

			var saved struct {
				Weights role.Weights
				Quota   quota.Tree
				Agent   offer.AgentSpec
				Jobs    []queue.Status
			}
			require.NoError(t, c.read(text, &saved))
			require.Equal(t, c.weights, saved.Weights.String())
			require.Equal(t, c.quota, saved.Quota.String())
			require.Equal(t, "rack=r1", saved.Agent.Attributes.String())

			q, err := queue.New(queue.Config{})
			require.NoError(t, err)
			require.NoError(t, q.AddAgent(0, saved.Agent))
			for _, s := range saved.Jobs {
				require.NoError(t, q.RestoreStatus(0, s))
			}
			require.NoError(t, q.Check())

			waiting, running := q.Counts()
			require.Equal(t, c.waiting, waiting)
			require.Equal(t, c.running, running)

			if c.file == "queue.json" {
				saved.Jobs = q.Jobs()
				again, err := json.Marshal(saved)
				require.NoError(t, err)
				require.JSONEq(t, string(text), string(again))
			}
		})
	}
}
