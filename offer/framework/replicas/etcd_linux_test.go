package replicas_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// The program of Example_etcd runs real etcd on real daemons, beside a backlog, while a client writes.
func TestEtcdLosesNoWrite(t *testing.T) {
	s := newEtcdSite(t)
	s.restartProgram("-needs", "cpus:1;mem:512")
	s.awaitMembers("mem:512")
	s.addBacklog()

	client := &etcdClient{members: s.members}
	stopClient := s.inBackground(client.write)
	s.awaitWrites(client)

	const larger = "cpus:1;mem:1536"
	s.restartProgram("-needs", larger)
	s.await("the rollout begins", func() bool { return strings.Contains(s.members.get()[0].version, "mem:1536") })
	s.restartMaster()
	s.awaitMembers("mem:1536")
	s.awaitWrites(client)

	lost := s.members.get()[1]
	s.loseDisk(lost.host)
	s.awaitWrites(client)
	s.restartProgram("-needs", larger, "-abandon", lost.volume)
	s.awaitMembers("mem:1536")
	require.NotEqual(t, lost.volume, s.members.get()[1].volume)
	s.awaitWrites(client)

	stopClient()
	s.requireOneClusterWith(client.acknowledged())
}

// A single member gets Joins like any other. It must restart with its data, and never without.
func TestSingleEtcdMemberRestartsOnlyWithItsData(t *testing.T) {
	s := newEtcdSite(t)
	only := func() printedMember { return s.members.get()[0] }
	entry := map[string][]byte{"key": []byte("key-0")}

	s.restartProgram("-count", "1")
	s.await("a write succeeds", func() bool { return only().call(t.Context(), "kv/put", entry, &struct{}{}) })
	s.await("the member is no founder any more", func() bool {
		return !bytes.Contains(must(os.ReadFile(s.statePath())), []byte("membership"))
	})

	s.restartProgram("-count", "1", "-needs", "cpus:1;mem:600")
	s.await("it has restarted", func() bool { return only().state == "running" && strings.Contains(only().version, "mem:600") })

	var stored struct{ Kvs []struct{ Key []byte } }
	s.await("it answers", func() bool { return only().call(t.Context(), "kv/range", entry, &stored) })
	require.Len(t, stored.Kvs, 1)

	stopDaemon(s.agents[only().host])
	data := filepath.Join(s.dir, only().host, "volumes", "roles", "etcd", only().volume, "etcd")
	require.DirExists(t, data)
	require.NoError(t, os.RemoveAll(data))
	s.startAgent(only().host)

	s.await("it refuses to start", func() bool { return strings.Contains(s.members.printed(), "exited with status 1") })
	require.NoDirExists(t, data)
}

// etcdSite is a master with three agents. Each has its own loopback address, so other tests cannot take its ports.
type etcdSite struct {
	*testing.T
	dir     string
	network string // such as 127.8.9.
	master  *daemon.Daemon
	agents  map[string]*daemon.Daemon
	members *etcdMembers

	stopProgram func()
}

func newEtcdSite(t *testing.T) *etcdSite {
	long.Only(t, "runs etcd on daemons")
	for _, name := range []string{"etcd", "etcdctl"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(name, "is not installed")
		}
	}
	t.Parallel()

	s := &etcdSite{
		T:           t,
		dir:         t.TempDir(),
		network:     fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250)),
		agents:      map[string]*daemon.Daemon{},
		members:     &etcdMembers{},
		stopProgram: func() {},
	}
	t.Cleanup(func() {
		for _, agent := range s.agents {
			stopDaemon(agent)
		}
		stopDaemon(s.master)
	})

	s.restartMaster()
	for _, last := range []string{"11", "12", "13"} {
		s.startAgent(s.network + last)
	}

	guarantee := must(quota.Parse("etcd", "cpus:3;mem:4608", ""))
	_, err := s.client().Ask(t.Context(), msg.UpdateQuota{Configs: []quota.Config{guarantee}, Force: true})
	require.NoError(t, err)
	return s
}

func (s *etcdSite) masterAddress() string { return s.network + "10:15050" }

func (s *etcdSite) statePath() string { return filepath.Join(s.dir, "etcd.json") }

func (s *etcdSite) client() *mesosv1.Client {
	return &mesosv1.Client{URL: "http://" + s.masterAddress()}
}

func stopDaemon(d *daemon.Daemon) {
	if d == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_ = d.Stop(ctx)
}

func (s *etcdSite) restartMaster() {
	stopDaemon(s.master)
	s.master = must(daemon.StartMaster(context.Background(), daemon.MasterConfig{
		Server:      daemon.Server{Listen: s.masterAddress()},
		Allocator:   offer.Config{Rules: v2},
		RegistryDir: filepath.Join(s.dir, "master"),
	}))

	s.await("the master leads", func() bool {
		_, err := s.client().Ask(s.Context(), msg.GetQuota{})
		return err == nil
	})
}

func (s *etcdSite) startAgent(ip string) {
	s.agents[ip] = must(daemon.StartAgent(context.Background(), daemon.AgentConfig{
		Server:   daemon.Server{Listen: ip + ":15051", Hostname: ip},
		Worker:   daemon.Worker{WorkDir: filepath.Join(s.dir, ip), Resources: "cpus:3;mem:2048;disk:2000;ports:[15100-15199]"},
		Masters:  []string{s.masterAddress()},
		NoLimits: true,
	}))
}

func (s *etcdSite) loseDisk(ip string) {
	stopDaemon(s.agents[ip])
	require.NoError(s, os.RemoveAll(filepath.Join(s.dir, ip)))
	s.startAgent(ip)
}

// inBackground runs f until stop is called, or the test ends.
func (s *etcdSite) inBackground(f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })

	stop = func() {
		cancel()
		running.Wait()
	}
	s.Cleanup(stop)
	return stop
}

func (s *etcdSite) restartProgram(args ...string) {
	s.stopProgram()
	args = append(args, "-master", s.client().URL, "-state", s.statePath())

	out := s.members.follow()
	s.stopProgram = s.inBackground(func(ctx context.Context) {
		if err := runEtcd(ctx, args, out); ctx.Err() == nil {
			s.Error("the program has ended:", err)
		}
	})
}

// addBacklog fills the memory for good, with commands of a few seconds.
func (s *etcdSite) addBacklog() {
	var jobs *batch.Scheduler
	var finished atomic.Int32
	submit := func(id queue.JobID) {
		job := queue.Job{ID: id, Role: "batch", Needs: resource.MustParse("cpus:1;mem:768")}
		_ = jobs.Submit(job, msg.TaskInfo{Command: &msg.CommandInfo{Value: "sleep 4", Shell: true}}) // it fails only at the end
	}

	jobs = must(batch.New(batch.Config{Ended: func(id queue.JobID, last msg.TaskStatus) {
		if last.State == msg.TaskFinished {
			finished.Add(1)
		}
		submit(id + "+")
	}}))
	for i := range 30 {
		submit(queue.JobID(fmt.Sprint("job-", i)))
	}

	info := msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"batch"}, Checkpoint: true, FailoverTimeout: time.Hour}
	s.inBackground(func(ctx context.Context) { _ = host.RunScheduler(ctx, s.client(), info, jobs) })
	s.await("the backlog fills the cluster", func() bool { return finished.Load() >= 6 })
}

func (s *etcdSite) await(what string, done func() bool) {
	s.Helper()
	began := time.Now()
	for ; !done(); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > 5*time.Minute || s.Failed() {
			s.Fatalf("it is still not true that %s; the program has printed:\n%s", what, s.members.printed())
		}
	}
	s.Logf("%s after %.1f s", what, time.Since(began).Seconds())
}

func (s *etcdSite) awaitMembers(size string) {
	s.Helper()
	s.await("all members run with "+size, func() bool {
		for _, m := range s.members.get() {
			if m.state != "running" || !strings.Contains(m.version, size) {
				return false
			}
		}
		return true
	})
}

func (s *etcdSite) awaitWrites(client *etcdClient) {
	s.Helper()
	before := len(client.acknowledged())
	s.await("more writes succeed", func() bool { return len(client.acknowledged()) > before+20 })
}

func (s *etcdSite) requireOneClusterWith(keys []string) {
	clusters := map[string]bool{}
	for _, m := range s.members.get() {
		var stored struct{ Kvs []struct{ Key []byte } }
		var list struct {
			Header struct {
				Cluster string `json:"cluster_id"`
			}
			Members []struct{ Name string }
		}
		s.await(m.host+" answers", func() bool {
			all := map[string][]byte{"key": []byte("key-"), "range_end": []byte("key.")}
			return m.call(s.Context(), "kv/range", all, &stored) && m.call(s.Context(), "cluster/member/list", struct{}{}, &list)
		})

		has := map[string]bool{}
		for _, kv := range stored.Kvs {
			has[string(kv.Key)] = true
		}
		for _, key := range keys {
			require.True(s, has[key], "%s has lost %s", m.host, key)
		}

		require.ElementsMatch(s, []struct{ Name string }{{"member-0"}, {"member-1"}, {"member-2"}}, list.Members)
		clusters[list.Header.Cluster] = true
	}

	require.Len(s, clusters, 1)
	s.Logf("all members have the %d acknowledged writes", len(keys))
}

// etcdMembers follows what the program prints.
type etcdMembers struct {
	mu      sync.Mutex
	current io.Writer
	list    [3]printedMember
	log     strings.Builder
}

type printedMember struct{ state, host, port, volume, version string }

var memberLine = regexp.MustCompile(`^member-(\d) is (\w+) on (\S*) \[(\d*).*?\], volume (\S*), version "(.*?)"`)

// programOutput is the output of one start of the program.
type programOutput struct{ members *etcdMembers }

// follow returns the output for the next start. Only the addresses of the last one stay valid.
func (ms *etcdMembers) follow() io.Writer {
	ms.mu.Lock()
	defer ms.mu.Unlock()

	for i := range ms.list {
		ms.list[i].state = ""
	}
	ms.current = &programOutput{ms}
	return ms.current
}

func (out *programOutput) Write(line []byte) (int, error) {
	ms := out.members
	ms.mu.Lock()
	defer ms.mu.Unlock()

	if f := memberLine.FindStringSubmatch(string(line)); f != nil && ms.current == out {
		ms.list[f[1][0]-'0'] = printedMember{state: f[2], host: f[3], port: f[4], volume: f[5], version: f[6]}
	}
	return ms.log.Write(line)
}

func (ms *etcdMembers) get() [3]printedMember {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	return ms.list
}

func (ms *etcdMembers) printed() string {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	return ms.log.String()
}

// call uses etcd's JSON API, and reports whether it has succeeded.
func (m printedMember) call(ctx context.Context, path string, request, response any) bool {
	if m.port == "" {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	url := fmt.Sprintf("http://%s:%s/v3/%s", m.host, m.port, path)
	answer, err := http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(must(json.Marshal(request))))))
	if err != nil {
		return false
	}
	defer answer.Body.Close()

	return answer.StatusCode == http.StatusOK && json.NewDecoder(answer.Body).Decode(response) == nil
}

// etcdClient writes to each member in turn, so that a split brain would lose writes.
type etcdClient struct {
	members *etcdMembers

	mu   sync.Mutex
	keys []string
}

func (c *etcdClient) write(ctx context.Context) {
	for i := 0; ctx.Err() == nil && i < 100_000; i++ {
		key := fmt.Sprint("key-", i)
		if c.members.get()[i%3].call(ctx, "kv/put", map[string][]byte{"key": []byte(key)}, &struct{}{}) {
			c.mu.Lock()
			c.keys = append(c.keys, key)
			c.mu.Unlock()
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (c *etcdClient) acknowledged() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.keys
}
