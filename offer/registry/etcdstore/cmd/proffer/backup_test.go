package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/datadir"

	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport/daemon"
)

// tryProffer runs a command to its end, and returns all that it has printed. It splits line at spaces, and appends rest.
func tryProffer(t *testing.T, line string, rest ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, os.Args[0], append(strings.Fields(line), rest...)...)
	c.Env = append(os.Environ(), asProgram+"=1", "GORACE=atexit_sleep_ms=0")
	if _, err := c.StdinPipe(); err != nil {
		return "", err
	}
	out, err := c.CombinedOutput()
	return string(out), err
}

func mustProffer(t *testing.T, line string, rest ...string) string {
	t.Helper()
	out, err := tryProffer(t, line, rest...)
	require.NoError(t, err, "%s: %s", line, out)
	return out
}

func refused(t *testing.T, line, why string) {
	t.Helper()
	out, err := tryProffer(t, line)
	require.EqualError(t, err, "exit status 1", "%s: %s", line, out)
	require.Contains(t, out, why)
}

// A cluster moves from a directory to three masters, from the last survivor of these to an existing etcd, and back to a directory. Users
// read the same everywhere, and a running command goes on.
func TestClusterMovesBetweenRegistries(t *testing.T) {
	m := newMasters(t, false)
	in := func(name string) string { return filepath.Join(m.dir, name) }
	at := " --master " + strings.Join(m.addresses, ",")
	single := func(registry string) *program {
		p := start(t, "--registry", registry, "--listen", m.addresses[0])
		p.await(t, "msg=leading")
		return p
	}
	master := single(in("first"))
	agent, err := daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: m.addresses, NoLimits: true,
		Server: daemon.Server{Hostname: "worker"}, Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: "cpus:4;mem:1024;disk:100"}})
	require.NoError(t, err)
	defer agent.Stop(context.Background())
	submit := func(flags, script string) { mustProffer(t, "submit"+at+" "+flags+" -- sh -c", script) }
	submit("--env FILE="+in("starts"), "echo >>$FILE; until test -e $FILE.go; do sleep 0.1; done")
	submit("--array 1-2", "echo out $PROFFER_INDEX")
	submit("", "exit 3")
	submit("--cpus 9", "killed")
	submit("--cpus 9", "waits")
	for _, line := range []string{"kill r4", "wait r2", "weight a 2", "quota b --limit cpus:2", "reserve worker db disk:20", "volume create worker db logs 10"} {
		mustProffer(t, line+at)
	}
	_, err = tryProffer(t, "wait r3"+at)
	require.EqualError(t, err, "exit status 3")
	answer, err := http.Post("http://"+m.addresses[0]+"/maintenance/schedule", "application/json",
		strings.NewReader(`{"windows":[{"machine_ids":[{"hostname":"other"}],"unavailability":{"start":{"nanoseconds":1}}}]}`))
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	require.Equal(t, http.StatusOK, answer.StatusCode)

	view := func() (all string) {
		for _, path := range []string{"/runs?all", "/weights", "/quota", "/maintenance/schedule", "/maintenance/status"} {
			if answer, err := http.Get("http://" + m.addresses[0] + path); err == nil {
				text, _ := io.ReadAll(answer.Body)
				all += fmt.Sprintln(path, answer.StatusCode, string(text))
				answer.Body.Close()
			}
		}
		for _, line := range []string{"agents", "volume list", "logs r2", "why r3"} {
			out, _ := tryProffer(t, line+at)
			all += out
		}
		return all
	}
	require.Eventually(t, func() bool { _, err := os.Stat(in("starts")); return err == nil }, time.Minute, 10*time.Millisecond)
	want := view()
	for _, text := range []string{`"running"`, `"state":"succeeded"`, `"state":"failed"`, `"state":"killed"`, `"state":"waiting"`, "other", "logs", "out 2"} {
		require.Contains(t, want, text)
	}
	same := func() {
		t.Helper()
		require.EventuallyWithT(t, func(c *assert.CollectT) { assert.Equal(c, want, view()) }, 2*time.Minute, 200*time.Millisecond)
	}
	const holds = "1 agent, 2 roles with weights or quota, 5 runs"
	move := func(from, to string) {
		t.Helper()
		require.Contains(t, mustProffer(t, "backup --registry "+from, in("file")), holds)
		require.Contains(t, mustProffer(t, "restore --registry "+to, in("file")), holds)
		refused(t, "restore --registry "+to+" "+in("file"), "has data already")
	}

	master.kill()
	member := " --etcd-member m0 --etcd-cluster " + m.cluster
	refused(t, "master --listen 127.0.0.1:0 --registry etcd:"+in("first")+member, "proffer restore")
	require.NoError(t, os.MkdirAll(filepath.Join(in("m0"), backup.MemberRestoreDir), 0o700))
	refused(t, "master --listen 127.0.0.1:0 --registry etcd:"+in("m0")+member, "restore has not finished")
	move(in("first"), "etcd:"+in("m0")+member)
	m.start(t, 0)
	m.programs[0].await(t, "waiting for other members")
	for i := 1; i < 3; i++ {
		m.start(t, i)
		m.leader(t, i)
	}
	same()
	require.Contains(t, mustProffer(t, "backup --registry etcd:"+in("m1"), in("file")), holds)

	for _, p := range m.programs {
		p.kill()
	}
	existing := "etcd://" + startEtcd(t) + "/moved"
	refused(t, "backup --registry "+existing+" "+in("file"), "it is empty")
	move("etcd:"+in("m2"), existing)
	master = single(existing)
	same()

	move(existing, in("last"))
	master.kill()
	single(in("last"))
	same()
	require.NoError(t, os.WriteFile(in("starts.go"), nil, 0o600))
	mustProffer(t, "wait r1"+at)
	starts, err := os.ReadFile(in("starts"))
	require.NoError(t, err)
	require.Equal(t, "\n", string(starts))
}

// startEtcd returns the address of a new etcd.
func startEtcd(t *testing.T) string {
	cfg := embed.NewConfig()
	cfg.Dir, cfg.LogLevel, cfg.UnsafeNoFsync = t.TempDir(), "fatal", true
	cfg.ListenClientUrls, cfg.ListenPeerUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}, nil
	etcd, err := embed.StartEtcd(cfg)
	require.NoError(t, err)
	t.Cleanup(etcd.Close)
	<-etcd.Server.ReadyNotify()
	return etcd.Clients[0].Addr().String()
}

// The power fails, and two disks do not come back. The third master refuses the cluster that the others found, and its data can be saved.
func TestTwoEmptiedMasters(t *testing.T) {
	m := startMasters(t, false)
	in := func(i int) string { return filepath.Join(m.dir, fmt.Sprint("m", i)) }
	const survivor = 2
	m.leader(t, survivor)
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(marksFile(in(survivor)))
		return strings.Count(string(text), `":"`) == 4
	}, time.Minute, 10*time.Millisecond)
	mustProffer(t, "weight team 2 --master "+m.addresses[survivor])
	c := m.client(t, survivor)
	defer c.Close()
	_, err := c.Get(t.Context(), "any") // it returns when this member has the last change
	require.NoError(t, err)
	for _, p := range m.programs {
		p.kill()
	}
	for _, i := range []int{(survivor + 1) % 3, (survivor + 2) % 3} {
		require.NoError(t, os.RemoveAll(in(i)))
		m.start(t, i)
	}
	m.leader(t, (survivor+1)%3)
	m.leader(t, (survivor+2)%3)
	m.start(t, survivor)
	m.programs[survivor].await(t, "have founded a new cluster")
	m.programs[survivor].kill()
	require.Contains(t, m.programs[survivor].log.String(), "proffer restore")
	require.Regexp(t, "(?s)warning: this master is stopped.*1 role with",
		mustProffer(t, "backup --registry etcd:"+in(survivor), filepath.Join(m.dir, "file")))
	checkOldData(t, in(survivor), filepath.Join(m.dir, "file"))
	refused(t, fmt.Sprintf("master --listen 127.0.0.1:0 --registry etcd:%s --etcd-member m%d --etcd-cluster %s", in(survivor), (survivor+1)%3, m.cluster),
		"the directory belongs to the member")

	database := datadir.ToBackendFileName(in(survivor))
	pages, err := os.ReadFile(database)
	require.NoError(t, err)
	clear(pages[2*os.Getpagesize():])
	for _, damaged := range [][]byte{pages, pages[:3*os.Getpagesize()]} {
		require.NoError(t, os.WriteFile(database, damaged, 0o600))
		refused(t, "backup --registry etcd:"+in(survivor)+" "+filepath.Join(m.dir, "file"), "its data is damaged")
	}
}

// checkOldData makes the directory of a stopped member look old. Its data must not replace the good backup in file without --force.
func checkOldData(t *testing.T, dir, file string) {
	then, line := time.Now().Add(-25*time.Hour).UTC().Truncate(time.Second), "backup --registry etcd:"+dir+" "+file
	madeAt := func() time.Time {
		b, err := backup.ReadFile(file)
		require.NoError(t, err)
		return b.Made
	}
	good := madeAt()
	require.FileExists(t, lastRunFile(dir))
	require.NoError(t, os.WriteFile(lastRunFile(dir), []byte(then.Format(time.RFC3339)), 0o600))
	refused(t, line, "--force")

	require.NoError(t, os.Remove(lastRunFile(dir))) // as an earlier release leaves it
	logs, err := filepath.Glob(filepath.Join(datadir.ToWALDir(dir), "*"))
	require.NoError(t, err)
	for _, name := range logs {
		require.NoError(t, os.Chtimes(name, then, then))
	}
	refused(t, line, "--force")
	require.Equal(t, good, madeAt())
	require.Contains(t, mustProffer(t, line+" --force"), "warning")
	require.Equal(t, then, madeAt())
}

// A master whose directory is an old copy ends with the cure. If etcd has a new leader by then, it may catch up instead.
func TestOldCopyOfAMember(t *testing.T) {
	long.Only(t, "starts one more cluster of real masters")
	m := startMasters(t, false, "--etcd-lease", "2")
	m.leader(t, 0)
	c := m.client(t, 0)
	defer c.Close()
	status, err := c.Status(t.Context(), c.Endpoints()[0])
	require.NoError(t, err)
	follower := 0
	if status.Leader == status.Header.MemberId {
		follower = 1
	}
	dir, copied := filepath.Join(m.dir, fmt.Sprint("m", follower), "member"), filepath.Join(m.dir, "copy")
	m.leader(t, follower)
	m.programs[follower].kill()
	require.NoError(t, os.CopyFS(copied, os.DirFS(dir)))
	m.start(t, follower)
	m.leader(t, follower)
	m.programs[follower].kill()
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.Rename(copied, dir))
	m.start(t, follower)
	outcome := regexp.MustCompile(`is an old copy.*etcdctl member remove|msg=leading|another master leads|panic:`)
	require.Eventually(t, func() bool { return outcome.MatchString(m.programs[follower].log.String()) }, time.Minute, 10*time.Millisecond)
	require.NotContains(t, m.programs[follower].log.String(), "panic:")
	t.Log(outcome.FindString(m.programs[follower].log.String()))
}
