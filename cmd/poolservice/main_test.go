package main_test

import (
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

const patience = 2 * time.Minute

func TestTheServiceIsShortAndCanBeCopied(t *testing.T) {
	source, err := os.ReadFile("main.go")
	require.NoError(t, err)
	require.Less(t, strings.Count(string(source), "\n"), 160)
	require.NotContains(t, string(source), "/internal/")
}

func TestTheServiceAsProcesses(t *testing.T) {
	long.Only(t, "builds the service, and waits for a killed worker")
	if runtime.GOOS == "windows" {
		t.Skip("it sends SIGTERM")
	}

	program := filepath.Join(t.TempDir(), "service")
	output, err := exec.Command("go", "build", "-o", program, ".").CombinedOutput()
	require.NoError(t, err, "%s", output)

	secret := rand.Text()
	common := []string{"-pool", freeAddress(t), "-web", "127.0.0.1:0", "-dir", t.TempDir()}
	start := func(secret string, args ...string) *process {
		return startProcess(t, secret, exec.Command(program, append(common, args...)...))
	}

	server := start(secret, "server")
	web := server.await(`serving http://(\S+) `)
	call := func(text string) <-chan string { return request("POST", "http://"+web+"/shout/gold?text="+text) }

	t.Log("a worker with another secret says so")
	stranger := start(rand.Text(), "-name=stranger", "worker")
	stranger.await("another secret")
	stranger.stop()

	t.Log("the job of a killed worker moves")
	doomed := start(secret, "-name=doomed", "-work=1h", "worker")
	answer := call("moved")
	doomed.await("moved")
	require.NoError(t, doomed.Process.Kill())

	worker := start(secret, "-name=worker", "worker")
	require.Equal(t, "200 MOVED", <-answer)

	t.Log("a known kind of error has its own status")
	require.Regexp(t, "^400", <-call(""))

	t.Log("the page needs its password")
	require.Regexp(t, "^401", <-request("GET", "http://"+web+"/admin/"))
	require.Contains(t, <-request("GET", "http://admin:sesame@"+web+"/admin/metrics"), "tenant-gold")

	t.Log("the server answers its open requests before it stops")
	answer = call("open")
	worker.await("open")
	server.stop()
	require.Equal(t, "200 OPEN", <-answer)

	t.Log("the worker returns to the next server, also after a crash")
	server = start(secret, "server")
	web = server.await(`serving http://(\S+) `)
	require.Equal(t, "200 AGAIN", <-call("again"))
	require.NoError(t, server.Process.Kill())
	require.Error(t, server.Wait())

	server = start(secret, "server")
	web = server.await(`serving http://(\S+) `)

	t.Log("the worker finishes its job before it stops")
	answer = call("last")
	worker.await(`"last"`)
	worker.stop()
	require.Equal(t, "200 LAST", <-answer)
	server.stop()
}

type process struct {
	*exec.Cmd
	t       *testing.T
	logFile string
}

func startProcess(t *testing.T, secret string, cmd *exec.Cmd) *process {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer log.Close()

	cmd.Env = append(os.Environ(), "POOL_SECRET="+secret, "ADMIN_PASSWORD=sesame")
	cmd.Stderr = log
	require.NoError(t, cmd.Start())

	p := &process{Cmd: cmd, t: t, logFile: log.Name()}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		t.Logf("%v:\n%s", cmd.Args[1:], p.log())
	})
	return p
}

func (p *process) log() string {
	text, _ := os.ReadFile(p.logFile)
	return string(text)
}

// await waits for a pattern in the log, and returns its last group.
func (p *process) await(pattern string) string {
	wanted := regexp.MustCompile(pattern)
	require.Eventually(p.t, func() bool { return wanted.MatchString(p.log()) }, patience, 20*time.Millisecond, pattern)

	groups := wanted.FindStringSubmatch(p.log())
	return groups[len(groups)-1]
}

func (p *process) stop() {
	late := time.AfterFunc(patience, func() { _ = p.Process.Kill() })
	defer late.Stop()

	require.NoError(p.t, p.Process.Signal(syscall.SIGTERM))
	require.NoError(p.t, p.Wait())
}

// request returns the status and the body of the answer, or the error.
func request(method, url string) <-chan string {
	r, err := http.NewRequest(method, url, nil)
	must(err)
	r.Close = true

	answer := make(chan string, 1)
	go func() {
		response, err := (&http.Client{Timeout: patience}).Do(r)
		if err != nil {
			answer <- err.Error()
			return
		}
		defer response.Body.Close()

		body, _ := io.ReadAll(response.Body)
		answer <- fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(string(body)))
	}()
	return answer
}

// freeAddress returns a port below those that the system hands out by itself. So it stays free while a server restarts.
func freeAddress(t *testing.T) string {
	for port := 20_000 + os.Getpid()%10_000; port < 32_000; port++ {
		if listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			require.NoError(t, listener.Close())
			return listener.Addr().String()
		}
	}

	t.Fatal("no port is free")
	return ""
}
