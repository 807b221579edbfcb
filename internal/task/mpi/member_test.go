//go:build unix

package mpi

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/taskenv"
)

// gang starts members as processes of this test, each in its own directory.
type gang struct {
	t       *testing.T
	peers   []string
	shared  []Variable
	temp    string
	command []string
}

func newGang(t *testing.T, members int, script string) *gang {
	g := &gang{t: t, shared: NewLaunch(2), temp: t.TempDir(), command: []string{"sh", "-c", script}}
	for range members {
		l := loopback(t)
		defer l.Close()
		g.peers = append(g.peers, l.Addr().String())
	}
	return g
}

type process struct {
	*exec.Cmd
	out *bufio.Reader
}

func (g *gang) start(rank int) process {
	program, err := os.Executable()
	require.NoError(g.t, err)
	c := exec.CommandContext(g.t.Context(), program, g.command...)
	c.Args[0], c.Dir, c.SysProcAttr = memberName, g.t.TempDir(), &syscall.SysProcAttr{Setpgid: true}
	c.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + g.temp, "PROFFER_PEERS=" + strings.Join(g.peers, ","),
		fmt.Sprint("PROFFER_RANK=", rank), fmt.Sprint("CUDA_VISIBLE_DEVICES=gpu", rank)}
	for _, v := range g.shared {
		c.Env = append(c.Env, v.Name+"="+v.Value)
	}
	r, w, err := os.Pipe()
	require.NoError(g.t, err)
	defer w.Close()
	require.NoError(g.t, r.SetDeadline(time.Now().Add(time.Minute)))
	c.Stdout, c.Stderr = w, w
	require.NoError(g.t, c.Start())
	g.t.Cleanup(func() { _ = c.Wait(); r.Close() })
	return process{c, bufio.NewReader(r)}
}

// end returns the exit status and the rest of the output.
func (p process) end() string {
	text, _ := p.out.ReadString(0)
	_ = p.Wait()
	return fmt.Sprint(p.ProcessState.ExitCode(), " ", text)
}

func TestMembersRunTheLinesOfMember0(t *testing.T) {
	g := newGang(t, 3, `echo begins; cat "$HYDRA_HOST_FILE" "$OMPI_MCA_orte_default_hostfile"
		"$HYDRA_LAUNCHER_EXEC" member+1 echo first '$CUDA_VISIBLE_DEVICES'
		"$OMPI_MCA_plm_rsh_agent" -x member1 'echo second; exit 3'; echo status $?
		"$HYDRA_LAUNCHER_EXEC" member+0 'echo own $PROFFER_RANK'
		"$HYDRA_LAUNCHER_EXEC" elsewhere true; echo status $?
		mkdir "it's here"; cd "it's here"; "$HYDRA_LAUNCHER_EXEC" member+1 'basename "$PWD"; env | grep -c SECRET'
		env | grep -c SECRET; true`)
	first := g.start(0)
	line, _ := first.out.ReadString('\n')
	require.Equal(t, "begins\n", line)
	require.Equal(t, "0 first gpu1\nsecond\nit's here\n0\n", g.start(1).end())
	require.Equal(t, "0 ", g.start(2).end(), "a member that starts after the end of the command ends, too")
	require.Equal(t, `0 member+0:2
member+1:2
member+2:2
member0 slots=2
member1 slots=2
member2 slots=2
status 3
own 0
proffer --mpi: "elsewhere" is no member of this command; do not give hosts to mpiexec
status 255
0
`, first.end())
	left, _ := filepath.Glob(filepath.Join(g.temp, "*"))
	require.Empty(t, left)
}

func TestStatusOfMember0(t *testing.T) {
	require.Equal(t, "5 ", newGang(t, 2, "exit 5").start(0).end(), "it does not wait for the others")
	require.Equal(t, "137 ", newGang(t, 2, "kill -9 $$").start(0).end())

	g := newGang(t, 1, "")
	g.command = []string{"no-such-mpiexec"}
	require.Regexp(t, `^127 .*no-such-mpiexec.*not found`, g.start(0).end())

	g.command = []string{filepath.Join(g.temp, "script"), "6"}
	require.NoError(t, os.WriteFile(g.command[0], []byte("exit $1"), 0o700))
	require.Equal(t, "6 ", g.start(0).end())

	taken, err := net.Listen("tcp", g.peers[0])
	require.NoError(t, err)
	defer taken.Close()
	require.Regexp(t, `^255 .*cannot use its port`, g.start(0).end())
	g.shared = nil
	require.Regexp(t, `^255 .*incomplete`, g.start(0).end())
}

func TestMemberWithoutMPIFails(t *testing.T) {
	g := newGang(t, 2, `exec "$HYDRA_LAUNCHER_EXEC" member+1 /missing/hydra_pmi_proxy`)
	g.start(0)
	require.Regexp(t, `(?s)^127 .*/missing/hydra_pmi_proxy.*member 1 cannot start the daemon of MPI`, g.start(1).end())
}

func TestCommandGetsItsGracePeriod(t *testing.T) {
	p := newGang(t, 2, `trap 'sleep 0.1; echo saved; exit 0' TERM; echo ready; while :; do sleep 0.1 & wait; done`).start(0)
	_, _ = p.out.ReadString('\n')
	require.NoError(t, syscall.Kill(-p.Process.Pid, syscall.SIGTERM))
	require.Equal(t, "0 saved\n", p.end())
}

func TestRanksGetTheExportsOfMember0(t *testing.T) {
	g := newGang(t, 2, `export COLOR="it's red" CUDA_VISIBLE_DEVICES=all TMPDIR=/not/there; unset SIZE
		"$HYDRA_LAUNCHER_EXEC" member+1 'echo $COLOR ${SIZE-unset} $CUDA_VISIBLE_DEVICES $PROFFER_RANK; test -d $TMPDIR'`)
	g.shared = append(g.shared, Variable{"SIZE", "large"})
	first := g.start(0)
	require.Equal(t, "0 it's red unset gpu1 1\n", g.start(1).end())
	require.Equal(t, "0 ", first.end())
}

func TestVariablesForMPIExecDoNotTravel(t *testing.T) {
	all, err := launch{Peers: []string{"127.0.0.1:1"}}.prepare(t.TempDir(), 1)
	require.NoError(t, err)
	for _, v := range all {
		name, value, _ := strings.Cut(v, "=")
		require.True(t, os.Getenv(name) == value || !taskenv.Travels(name), "add %s to package taskenv", name)
	}
}

func TestIntelMPINeedsItsOption(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("Intel MPI runs only on Linux")
	}
	for option, want := range map[string]string{"-ppn": `^255 .*Intel MPI.*-genvnone`, "-genvnone": `^0 $`} {
		g := newGang(t, 2, `ln -s "$(command -v env)" hydra_bstrap_proxy;
			"$HYDRA_LAUNCHER_EXEC" member+0 ./hydra_bstrap_proxy true; exit $?`)
		g.command = append(g.command, option)
		other := g.start(1)
		require.Regexp(t, want, g.start(0).end())
		_ = other.Process.Kill()
	}
}

// The signal of any member reaches the command, which can then still use all members.
func TestSignalGoesToTheCommand(t *testing.T) {
	for rank := range 2 {
		g := newGang(t, 2, `trap '"$HYDRA_LAUNCHER_EXEC" member+1 echo saved; exit 3' USR1
			"$HYDRA_LAUNCHER_EXEC" member+1 true; echo ready; while :; do sleep 0.1; done`)
		g.shared = append(g.shared, Variable{SignalVariable, "USR1"})
		members := []process{g.start(0), g.start(1)}
		_, _ = members[0].out.ReadString('\n')
		require.NoError(t, members[rank].Process.Signal(syscall.SIGUSR1))
		require.Equal(t, "3 ", members[0].end())
		if rank == 0 { // the scheduler kills the others
			require.NoError(t, members[1].Process.Signal(syscall.SIGUSR1))
		}
		require.Equal(t, "0 saved\n", members[1].end())
	}
}

func TestSIGKILLLeavesNoFilesOutsideTheSandboxAndNoSecretInIt(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems have these files in TMPDIR")
	}
	g := newGang(t, 1, `$HYDRA_LAUNCHER_EXEC member+0 echo ready; exec sleep 300`)
	box := filepath.Join(t.TempDir(), "a b:c")
	require.NoError(t, os.Mkdir(box, 0o700))
	g.shared = append(g.shared, Variable{"MESOS_SANDBOX", box})
	p := g.start(0)
	line, _ := p.out.ReadString('\n')
	root, err := os.OpenRoot(box)
	require.NoError(t, err)
	defer root.Close()
	_, err = root.ReadFile(".proffer-mpi/" + launchFile)
	require.NoError(t, syscall.Kill(-p.Process.Pid, syscall.SIGKILL))
	require.Equal(t, "ready\n", line)
	require.ErrorContains(t, err, "escapes")
	p.end()
	left, _ := filepath.Glob(filepath.Join(g.temp, "*"))
	require.Empty(t, left)
}

func TestMemberDoesNotResolveItsOwnName(t *testing.T) {
	for address, all := range map[string]bool{"node1.invalid:0": true, "localhost:0": false, "127.0.0.1:0": false} {
		l, err := listen(address)
		require.NoError(t, err)
		l.Close()
		require.Equal(t, all, l.Addr().(*net.TCPAddr).IP.IsUnspecified(), address)
	}
}

func TestMemberEndsIfItCannotMeetMember0(t *testing.T) {
	port := loopback(t)
	port.Close() // an open one would hold virtual time up
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := launch{"s", []string{"127.0.0.1:99999", ""}}.serve(port, 1, nil, 1)
		require.ErrorContains(t, err, "cannot reach member 0")
		require.Equal(t, startTime, time.Since(began))
	})
}

// A firewall may pass the ports of the members, but not those that MPI picks.
func TestMPIExecEndsIfItsDaemonCannotConnect(t *testing.T) {
	g := newGang(t, 1, `echo 'exit $1' >hydra_pmi_proxy; chmod +x hydra_pmi_proxy
		for status in 1 5; do "$HYDRA_LAUNCHER_EXEC" member+0 ./hydra_pmi_proxy $status; echo after $?; done`)
	require.Equal(t, "143 after 1\n", g.start(0).end())
}
