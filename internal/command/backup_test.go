//go:build linux

package command

import (
	"bytes"
	"compress/gzip"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport/daemon"
)

// A master returns to a backup, while its agent has gone on.
func TestWorkYoungerThanTheBackup(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	dir, address := t.TempDir(), freePort(t, rand.New(rand.NewPCG(rand.Uint64(), 0)))
	in := func(name string) string { return filepath.Join(dir, name) }
	startMaster := func(registry string) *daemon.Daemon {
		m, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{Server: daemon.Server{Listen: address}, RegistryDir: in(registry)})
		require.NoError(t, err)
		t.Cleanup(func() { _ = m.Stop(t.Context()) })
		return m
	}
	old := startMaster("old")
	agent, err := daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: []string{address}, NoLimits: true,
		Worker: daemon.Worker{WorkDir: in("agent"), Resources: "cpus:8;mem:2048;disk:100"}})
	require.NoError(t, err)
	defer agent.Stop(t.Context())
	s, offline := submitter{t, []string{"--master", address}}, submitter{t, nil}
	starts := func(name string) int { text, _ := os.ReadFile(in(name)); return len(text) }
	submit := func(name, role string) string {
		id := s.do("submit --name "+name+" --role "+role+" --env FILE="+in(name), `echo >>$FILE; until test -e $FILE.go; do sleep 0.05; done`)
		require.Eventually(t, func() bool { return starts(name) == 1 }, time.Minute, 10*time.Millisecond)
		return id
	}
	release := func(name string) { require.NoError(t, os.WriteFile(in(name+".go"), nil, 0o600)) }

	s.do("weight team 2")
	goesOn, endsMeanwhile := submit("goes-on", "team"), submit("ends", "team")
	require.Equal(t, "saved to "+in("file")+": 1 agent, 1 role with weights or quota, 2 runs", offline.do("backup --registry "+in("old")+" "+in("file")))
	release("ends")
	s.do("wait " + endsMeanwhile)
	young := submit("young", "other")
	require.NoError(t, old.Stop(t.Context()))

	require.Regexp(t, `^restored the backup of \S+ \S+ UTC: 1 agent, 1 role with weights or quota, 2 runs$`, offline.do("restore --registry "+in("new")+" "+in("file")))
	startMaster("new")
	s.do("wait " + endsMeanwhile)
	release("goes-on")
	s.do("wait " + goesOn)
	require.Equal(t, 1, starts("goes-on"))
	require.Regexp(t, `^r\d+000003$`, s.do("submit", "true"))

	s.fails("wait "+young, cli.ExitFail, "no run")
	s.await("ps", "young")
	s.do("kill young")
	require.Eventually(t, func() bool { return !strings.Contains(s.do("ps"), "young") }, time.Minute, 20*time.Millisecond)
}

// A mistake gets an error with its cure, and destroys nothing.
func TestMistakesWithBackups(t *testing.T) {
	t.Parallel()
	dir, s := t.TempDir(), submitter{t, nil}
	in := func(name string) string { return filepath.Join(dir, name) }
	m, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{RegistryDir: in("registry")})
	require.NoError(t, err)
	s.do("backup --registry " + in("registry") + " " + in("file"))
	s.fails("restore --registry "+in("registry")+" "+in("file"), cli.ExitFail, "a master or another restore uses it")
	require.NoError(t, m.Stop(t.Context()))
	good, err := os.ReadFile(in("file"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(in("short"), good[:len(good)-1], 0o600))
	require.NoError(t, os.WriteFile(in("crlf"), bytes.ReplaceAll(good, []byte("\n"), []byte("\r\n")), 0o600))
	require.NoError(t, os.MkdirAll(in("member/member/wal"), 0o700))

	for line, why := range map[string]string{
		"backup --registry DIR/missing DIR/file":            "no such file",
		"backup --registry DIR DIR/file":                    "holds no registry",
		"backup --registry DIR/member DIR/file":             "write --registry etcd:",
		"backup --registry DIR/registry DIR/registry/log":   "belongs to a master",
		"backup --registry DIR/registry DIR":                "not a regular file",
		"backup --registry DIR/registry DIR/missing/file":   "cannot create a file in",
		"restore --registry DIR/registry DIR/file":          "has data already",
		"restore --registry DIR/member DIR/file":            "has data already",
		"restore --registry DIR/missing DIR/short":          "cut short",
		"restore --registry DIR/missing DIR/crlf":           "damaged",
		"restore --registry DIR/missing DIR/registry/log":   "not a file of proffer backup",
		"master --listen 127.0.0.1:0 --registry DIR/member": "proffer backup and proffer restore",
	} {
		s.fails(strings.ReplaceAll(line, "DIR", dir), cli.ExitFail, why)
	}
	s.fails("backup "+in("file"), cli.ExitUsage, "name a registry and one file")
	s.fails("backup --registry "+in("registry")+" -", cli.ExitUsage, "name of a file")
	s.fails("restore --registry etcd:"+dir+" "+in("file"), cli.ExitUsage, "built without etcd")
	require.NoDirExists(t, in("missing"))
	now, err := os.ReadFile(in("file"))
	require.NoError(t, err)
	require.Equal(t, good, now)
}

// Both commands take the master's file, and a backup may be compressed in between.
func TestBackupWithConfigAndGzip(t *testing.T) {
	t.Parallel()
	dir, s := t.TempDir(), submitter{t, nil}
	in := func(name string) string { return filepath.Join(dir, name) }
	write := func(name string, text []byte) { require.NoError(t, os.WriteFile(in(name), text, 0o600)) }
	m, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{RegistryDir: in("registry")})
	require.NoError(t, err)
	s.do("weight --master " + m.Status().URL + " team 2")
	require.NoError(t, m.Stop(t.Context()))
	write("conf", []byte("listen = head:5050\ncredentials = /missing\nregistry = file://"+in("registry")))
	require.Contains(t, s.do("backup --config "+in("conf")+" "+in("file")), "1 role with")

	plain, err := os.ReadFile(in("file"))
	require.NoError(t, err)
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err = w.Write(plain)
	require.NoError(t, errors.Join(err, w.Close()))
	restore := "restore --config " + in("conf") + " --registry " + in("new") + " " + in("file.gz")
	for n := 2; n < zipped.Len(); n++ {
		write("file.gz", zipped.Bytes()[:n])
		s.fails(restore, cli.ExitFail, "cut short")
	}
	write("file.gz", append(bytes.Clone(zipped.Bytes()[:zipped.Len()-1]), 0xff))
	s.fails(restore, cli.ExitFail, "damaged")
	write("file.gz", zipped.Bytes())
	require.Contains(t, s.do(restore), "1 role with")

	write("conf", []byte("regsitry = "+in("registry")))
	s.fails("backup --config "+in("conf")+" "+in("file"), cli.ExitUsage, "did you mean registry?")
}
