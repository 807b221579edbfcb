//go:build unix

package released_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/transport/daemon"
)

// endJustNow moves the ends of the stored runs to the present, because a run is forgotten a week after its end.
func endJustNow(t *testing.T, registryDir string, ended int) {
	s, err := filestore.Open(runs.Dir(registryDir), runs.StoreOptions()...)
	require.NoError(t, err)
	defer s.Close()
	var changed []registry.Op
	at, err := s.Load(t.Context(), func(o registry.Op) (err error) {
		var header map[string]json.RawMessage
		if strings.HasPrefix(o.Key, "run/") && json.Unmarshal(o.Value, &header) == nil && header["ended"] != nil {
			header["ended"], _ = time.Now().MarshalJSON()
			o.Value, err = json.Marshal(header)
			changed = append(changed, o)
		}
		return err
	})
	require.NoError(t, err)
	require.Len(t, changed, ended)
	_, err = s.Commit(t.Context(), at, changed)
	require.NoError(t, err)
}

// docs/design.md §6: a master serves the submitted runs of commit 6b9af8d as that commit did. r1 has succeeded, r2 and its retry r3 have
// failed, r4 was killed, r5 waits and uses every flag, and r6 was running when the master was killed.
func TestSubmittedRunsGoOn(t *testing.T) {
	ctx, dir := bounded(t), unpackedFile(t, "6b9af8d/runs.tar.gz")
	endJustNow(t, dir+"/registry", 4)
	m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: dir + "/registry"})
	require.NoError(t, err)
	t.Cleanup(func() { m.Stop(ctx) })
	client := runs.Client{Masters: []string{m.Status().URL}, Patience: time.Minute}
	rows, err := client.List(ctx, "", true)
	require.NoError(t, err)
	require.Len(t, rows, 6)

	paths := map[string]string{"list": "?all"}
	for _, r := range rows {
		paths[r.ID], paths[r.ID+"-commands"] = "/"+r.ID, fmt.Sprintf("/%s/commands?waiting", r.ID)
	}
	for name, path := range paths {
		released, err := os.ReadFile(dir + "/answers/" + name + ".json")
		require.NoError(t, err)
		requireHolds(t, string(released), get(t, m.Status().URL+runs.Path+path))
	}

	_, err = client.Kill(ctx, "r5", nil)
	require.NoError(t, err)
	for i, id := range []string{"r3", "r5"} {
		again, err := client.Retry(ctx, "root", id, runs.Changes{})
		require.NoError(t, err)
		require.Equal(t, fmt.Sprint("r", 7+i), again.ID)
	}
	_, err = client.Kill(ctx, "r7", new(2))
	require.NoError(t, err)
	report, err := client.Wait(ctx, "r7")
	require.NoError(t, err)
	require.Contains(t, report.Lines[0], `Command 2 ("no é")`)
}

// docs/design.md §6: a master reads gangs, dependencies, services, scripts and images whole. r1 is a gang of two commands. A member of r2
// and of its retry r3 has failed, so r4 never starts. The service r5 has restarted once, r6 runs with --mpi, and r7 and r8 wait for it.
func TestRunsWithLaterFieldsGoOn(t *testing.T) {
	ctx, dir, records := bounded(t), t.TempDir(), pairsOf(t, "testdata/runs2/runs.txt")
	writeStore(t, pairsOf(t, "testdata/runs2/registry.txt"), dir)
	writeStore(t, records, runs.Dir(dir), runs.StoreOptions()...)
	endJustNow(t, dir, 4)
	m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: dir})
	require.NoError(t, err)
	t.Cleanup(func() { m.Stop(ctx) })
	client := runs.Client{Masters: []string{m.Status().URL}, Patience: time.Minute}
	rows, err := client.List(ctx, "", true)
	require.NoError(t, err)
	require.Len(t, rows, 8)
	for _, answer := range pairsOf(t, "testdata/runs2/answers.txt") {
		requireHolds(t, answer.value, get(t, m.Status().URL+runs.Path+answer.key))
	}

	_, err = client.Retry(ctx, "ann", "r2", runs.Changes{})
	require.ErrorContains(t, err, "r3")

	// A kill stores the description of a run again, from what the master has read.
	for _, id := range []string{"8", "7", "6", "5"} {
		_, err = client.Kill(ctx, "r"+id, nil)
		require.NoError(t, err)
		stored, err := filestore.Read(ctx, runs.Dir(dir), runs.StoreOptions()...)
		require.NoError(t, err)
		sample := records[slices.IndexFunc(records, func(r pair) bool { return r.key == "run/"+id })]
		require.Contains(t, string(stored[sample.key]), `"killed"`)
		requireHolds(t, sample.value, stored[sample.key])
	}
}

func writeStore(t *testing.T, records []pair, dir string, opts ...filestore.Option) {
	s, err := filestore.Open(dir, opts...)
	require.NoError(t, err)
	defer s.Close()
	var ops []registry.Op
	for _, r := range records {
		ops = append(ops, registry.Op{Key: r.key, Value: []byte(r.value)})
	}
	_, err = s.Commit(t.Context(), 0, ops)
	require.NoError(t, err)
}

func get(t *testing.T, url string) []byte {
	answer, err := http.Get(url)
	require.NoError(t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return body
}
