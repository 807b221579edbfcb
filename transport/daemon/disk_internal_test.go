package daemon

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/inproc"
)

// startNodes runs a daemon until the test ends.
func startNodes(t *testing.T, begin func(context.Context, *nodes) error) *nodes {
	begun := make(chan *nodes, 1)
	d, err := start(t.Context(), Server{Listen: "127.0.0.1:0"}, func(d *Daemon) error {
		return d.serve(httplink.Config{}, func(ctx context.Context, c *nodes) error {
			defer func() { begun <- c }()
			return begin(ctx, c)
		})
	})
	require.NoError(t, err)

	t.Cleanup(func() { require.NoError(t, d.Stop(t.Context())) })
	return <-begun
}

func TestTimeoutsForWrites(t *testing.T) {
	own := startNodes(t, MasterConfig{RegistryDir: t.TempDir()}.start)
	require.Equal(t, 5*time.Minute, own.master.Machine().StoreTimeout())

	custom := startNodes(t, MasterConfig{Registry: registry.NewMemory()}.start)
	require.Equal(t, 20*time.Second, custom.master.Machine().StoreTimeout())

	worker := Worker{WorkDir: t.TempDir(), Resources: "cpus:1;mem:64;disk:10"}
	joined := startNodes(t, AgentConfig{Masters: []string{own.self}, NoLimits: true, Worker: worker}.start)
	require.Equal(t, time.Minute, joined.agents[0].node.Machine().RecordTimeout())
}

type deadDisk struct {
	registry.Memory
	returns <-chan struct{}
}

func (d *deadDisk) Commit(ctx context.Context, _ registry.Revision, _ []registry.Op) (registry.Revision, error) {
	select {
	case <-d.returns:
	case <-ctx.Done():
	}
	return 0, os.ErrDeadlineExceeded
}

func TestHealthFailsOnlyAfterTheMasterHasResigned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := host.WithStore(ownDirectory{&deadDisk{returns: t.Context().Done()}})
		quiet := host.Observe(func(host.Observation) {})
		node, err := host.OpenMaster(t.Context(), inproc.NewLive(inproc.Config{}), master.Config{}, store, quiet)
		require.NoError(t, err)

		c := &nodes{server: new(server), master: node, ended: make(chan error, 1)}
		c.run("the master", node.Run)

		probe := func(hasElection bool) int {
			answer := httptest.NewRecorder()
			healthy := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
			c.withHealth(hasElection, healthy).ServeHTTP(answer, httptest.NewRequest("GET", "/health", nil))
			return answer.Code
		}

		time.Sleep(19 * time.Second)
		require.Equal(t, http.StatusOK, probe(false))

		time.Sleep(2 * time.Second)
		require.Equal(t, http.StatusServiceUnavailable, probe(false))
		require.Equal(t, http.StatusOK, probe(true), "it becomes a standby")
		require.Empty(t, c.ended, "the daemon would close its port")
	})
}

func TestNameOfAnAgentIsDurable(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows syncs no directory")
	}

	var synced []string
	dirs.Fsync = func(file *os.File) error {
		synced = append(synced, file.Name())
		return nil
	}
	defer func() { dirs.Fsync = (*os.File).Sync }()

	dir := t.TempDir()
	_, err := nodeName(dir, "host")
	require.NoError(t, err)
	require.Subset(t, synced, []string{filepath.Join(dir, "node.new"), dir, filepath.Dir(dir)})
}
