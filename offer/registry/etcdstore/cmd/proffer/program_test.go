package main

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/httplink"
)

// asProgram makes this test binary the program.
const asProgram = "PROFFER_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		if os.Args[1] == "master" || os.Args[1] == "agent" {
			go func() { // nothing comes; the test that started this process has ended
				_, _ = io.Copy(io.Discard, os.Stdin)
				os.Exit(1)
			}()
		}
		main()
	}
	os.Exit(m.Run())
}

// program is a command in a process of its own.
type program struct {
	*exec.Cmd
	log   *log
	ended chan error
}

// log keeps what a program writes, and looks for lines.
type log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *log) Write(p []byte) (int, error) { l.mu.Lock(); defer l.mu.Unlock(); return l.text.Write(p) }
func (l *log) String() string              { l.mu.Lock(); defer l.mu.Unlock(); return l.text.String() }

// start starts a master; it is killed when the test ends.
func start(t testing.TB, args ...string) *program {
	return startCommand(t, append([]string{"master"}, args...)...)
}

func startCommand(t testing.TB, args ...string) *program {
	t.Helper()
	p := &program{Cmd: exec.Command(os.Args[0], args...), log: &log{}, ended: make(chan error, 1)}
	p.Env = append(os.Environ(), asProgram+"=1")
	p.Stdout, p.Stderr = p.log, p.log
	_, err := p.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, p.Start())
	go func() { p.ended <- p.Wait() }()
	t.Cleanup(p.kill)
	return p
}

// kill ends the program at once, as a power cut would.
func (p *program) kill() {
	_ = p.Process.Kill() // an error: it has ended
	p.ended <- <-p.ended
}

// await waits until the program has written text.
func (p *program) await(t testing.TB, text string) {
	t.Helper()
	for late := time.Now().Add(time.Minute); !strings.Contains(p.log.String(), text); time.Sleep(10 * time.Millisecond) {
		select {
		case err := <-p.ended:
			p.ended <- err
			require.Contains(t, p.log.String(), text, "%s ended: %v", p.Args[1:], err)
		default:
		}
		if time.Now().After(late) {
			t.Fatalf("%s did not write %q:\n%s", p.Args[1:], text, p.log)
		}
	}
}

// freeAddresses returns addresses on loopback where nobody listens. Their ports are below the range that the system hands out, so no
// other socket takes one while its master restarts.
func freeAddresses(t testing.TB, n int) (all []string) {
	for tries := 0; len(all) < n; tries++ {
		require.Less(t, tries, 100, "no port is free")
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10_000+rand.IntN(20_000))); err == nil {
			defer l.Close()
			all = append(all, l.Addr().String())
		}
	}
	return all
}

// masters are three masters that run etcd themselves.
type masters struct {
	dir       string
	cluster   string
	flags     []string // of all
	addresses []string // of their HTTP servers
	behind    []string // where those listen if proxies have their addresses; nil: there are no proxies
	programs  []*program
}

func startMasters(t *testing.T, tls bool, flags ...string) *masters {
	m := newMasters(t, tls, flags...)
	for i := range m.programs {
		m.start(t, i)
	}
	return m
}

func newMasters(t *testing.T, tls bool, flags ...string) *masters {
	// A socket's path must be short.
	dir, err := os.MkdirTemp("", "proffer-")
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	free := freeAddresses(t, 6)
	m := &masters{dir: dir, addresses: free[:3], programs: make([]*program, 3)}
	peers := free[3:]
	scheme := "http"
	if tls {
		scheme = "https"
		_, m.flags = certificates(t, filepath.Join(dir, "tls"))
	}
	m.flags = append(m.flags, flags...)
	m.cluster = fmt.Sprintf("m0=%[1]s://%[2]s,m1=%[1]s://%[3]s,m2=%[1]s://%[4]s", scheme, peers[0], peers[1], peers[2])
	return m
}

func (m *masters) start(t testing.TB, i int) {
	name := fmt.Sprint("m", i)
	flags := append(m.flags, "--registry", "etcd:"+filepath.Join(m.dir, name), "--etcd-member", name, "--etcd-cluster", m.cluster)
	if m.behind == nil {
		flags = append(flags, "--listen", m.addresses[i])
	} else {
		flags = append(flags, "--listen", m.behind[i], "--advertise", m.addresses[i])
	}
	m.programs[i] = start(t, flags...)
}

// nodes are the masters as agents and schedulers name them.
func (m *masters) nodes() (all []msg.Node) {
	for _, a := range m.addresses {
		all = append(all, msg.Node(a))
	}
	return all
}

// leader waits until master i says who leads.
func (m *masters) leader(t testing.TB, i int) int {
	t.Helper()
	for late := time.Now().Add(time.Minute); time.Now().Before(late); time.Sleep(10 * time.Millisecond) {
		answer, err := http.Get("http://" + m.addresses[i] + httplink.LeaderPath)
		if err != nil {
			continue
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		require.NoError(t, err)
		for j, a := range m.addresses {
			if a == string(text) {
				return j
			}
		}
	}
	t.Fatalf("master %d does not know who leads:\n%s", i, m.programs[i].log)
	return 0
}

// client talks to the etcd of master i, as etcdctl on its machine can.
func (m *masters) client(t testing.TB, i int) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{"unix://" + filepath.Join(m.dir, fmt.Sprint("m", i), "etcd.sock")}, Logger: zap.NewNop()})
	require.NoError(t, err)
	return c
}
