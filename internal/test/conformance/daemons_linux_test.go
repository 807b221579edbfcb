package conformance_test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

func TestDaemonsActLikeTheHarness(t *testing.T) {
	long.Only(t, "builds the command, and waits for a master to give up its agent")

	program := filepath.Join(t.TempDir(), "proffer")
	output, err := exec.Command("go", "build", "-buildvcs=false", "-o", program, "../../../cmd/proffer").CombinedOutput()
	require.NoError(t, err, "%s", output)

	inProduction, inHarness := newFields(), newFields()

	// The scenes mostly wait, so more run at once than t.Parallel would allow.
	var running sync.WaitGroup
	slots := make(chan struct{}, 5)
	for i, s := range scenes {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()

			t.Run(s.name, func(t *testing.T) {
				steps := record(t, s, offertest.DeployDaemons)
				collectInHarness(t, s, inHarness)

				collected := inProduction
				if knownDifferences[offertest.DeployDaemons][s.name] != nil {
					collected = newFields() // its task takes another course
				}
				compare(t, s, offertest.DeployDaemons, newDaemons(t, program, i, collected), steps)
			})
		})
	}
	running.Wait()

	compareFields(t, inProduction, inHarness)
}

const timeout = time.Minute

// daemons is proffer master and proffer agent, with their default settings.
type daemons struct {
	t             *testing.T
	program, dir  string
	master, agent daemon
	client        *http.Client
	fields        *fields
}

type daemon struct {
	address string
	log     string
	process *os.Process
	ended   chan struct{}
}

func newDaemons(t *testing.T, program string, number int, f *fields) *daemons {
	// Each daemon has its own address on loopback, so that no other test takes its port during a restart.
	d := &daemons{t: t, program: program, dir: t.TempDir(), client: &http.Client{Transport: &http.Transport{}}, fields: f}
	d.master.address = freeAddress(t, fmt.Sprint("127.0.71.", number+1))
	d.agent.address = freeAddress(t, fmt.Sprint("127.0.72.", number+1))
	t.Cleanup(d.close)

	d.startMaster()
	d.startAgent()
	return d
}

func freeAddress(t *testing.T, ip string) string {
	l, err := net.Listen("tcp", ip+":0")
	require.NoError(t, err)
	defer l.Close()
	return l.Addr().String()
}

// close ends all tasks first, so that none writes to the directory while it is removed.
func (d *daemons) close() {
	defer d.end(&d.master, syscall.SIGKILL)
	if d.t.Failed() {
		d.t.Logf("the master:\n%s\nthe agent:\n%s", d.master.output(), d.agent.output())
	}

	ready, _ := filepath.Glob(filepath.Join(d.dir, "*.ready"))
	for _, file := range ready {
		_ = os.Remove(file)
	}

	select {
	case <-d.agent.ended: // only an agent can wait for the commands that have outlived it
		d.runAgent("recovered")
	default:
	}
	d.stopAgent()
}

func (x *daemon) output() string {
	text, _ := os.ReadFile(x.log)
	return string(text)
}

// run starts a daemon, and waits for a text in its log.
func (d *daemons) run(x *daemon, ready string, args ...string) {
	log, err := os.CreateTemp(d.dir, "*.log")
	require.NoError(d.t, err)
	defer log.Close()

	cmd := exec.Command(d.program, append(args, "--listen", x.address)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.dir}
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	require.NoError(d.t, cmd.Start())

	ended := make(chan struct{})
	x.log, x.process, x.ended = log.Name(), cmd.Process, ended
	go func() {
		_ = cmd.Wait()
		close(ended)
	}()

	d.awaitLog(x, ready)
}

func (d *daemons) awaitLog(x *daemon, text string) {
	d.wait(0, func() bool { return strings.Contains(x.output(), text) })
	require.Contains(d.t, x.output(), text)
}

func (d *daemons) end(x *daemon, signal syscall.Signal) {
	if x.process == nil {
		return
	}

	_ = x.process.Signal(signal) // an error: it has ended
	select {
	case <-x.ended:
	case <-time.After(timeout):
		_ = x.process.Kill()
		d.t.Errorf("a daemon has not ended:\n%s", x.output())
	}
}

func (d *daemons) url() string { return "http://" + d.master.address }

func (d *daemons) startMaster() {
	d.run(&d.master, "leading", "master", "--registry", filepath.Join(d.dir, "registry"))
	require.Contains(d.t, d.master.output(), "rules=V2\n", "the defaults of its flags change the rules")
}

func (d *daemons) runAgent(ready string) {
	d.run(&d.agent, ready, "agent", "--master", d.url(), "--work-dir", filepath.Join(d.dir, "agent"), "--resources", machine,
		"--limits=false", "--apptainer=")
}

func (d *daemons) restartMaster() {
	d.end(&d.master, syscall.SIGKILL)
	d.startMaster()
}

func (d *daemons) startAgent() { d.runAgent("joined the master") }
func (d *daemons) stopAgent()  { d.end(&d.agent, syscall.SIGTERM) }

func (d *daemons) crashAgent() {
	d.end(&d.agent, syscall.SIGKILL)
	d.awaitLog(&d.master, "agent disconnected")
}

func (d *daemons) clock() time.Time  { return time.Now() }
func (d *daemons) sharedDir() string { return d.dir }

func (d *daemons) wait(expected time.Duration, done func() bool) {
	for deadline := time.Now().Add(expected + timeout); !done() && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
	}
}

func (d *daemons) addScheduler(info msg.FrameworkInfo, s framework.Scheduler) {
	client := &mesosv1.Client{URL: d.url(), HTTP: tap{d.client, d.fields.addEvent}}
	go func() { _ = host.RunScheduler(d.t.Context(), client, info, s, quiet) }()
}

func (d *daemons) endStep() { require.NoError(d.t, d.fields.addState(d.client, d.url())) }

func (d *daemons) operate(call msg.OperatorCall) error {
	_, err := (&mesosv1.Client{URL: d.url()}).Ask(d.t.Context(), call)
	return err
}

func (d *daemons) file(id msg.TaskID, suffix string) string {
	return filepath.Join(d.dir, string(id)+"."+suffix)
}

func (d *daemons) awaitReady(id msg.TaskID) {
	d.wait(0, func() bool {
		_, err := os.Stat(d.file(id, "ready"))
		return err == nil
	})
	require.FileExists(d.t, d.file(id, "ready"))
}

func (d *daemons) exit(id msg.TaskID, status int) {
	require.NoError(d.t, os.WriteFile(d.file(id, fmt.Sprint("exit", status)), nil, 0o644))
}

func (d *daemons) sicken(id msg.TaskID) {
	require.NoError(d.t, os.WriteFile(d.file(id, "sick"), nil, 0o644))
}
