//go:build linux

package tooltest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// site is a lab whose daemons seem to be on different machines. Each has its own address and work directory.
type site struct {
	*lab
	machines []*lab // of the agents
	network  string // the addresses without their last number
	port     int    // of the master; the agents have the next one
}

func siteOn(t *testing.T, network string, port int) *site {
	s := &site{lab: newLab(t), network: network, port: port}
	s.url = fmt.Sprintf("http://%s1:%d", network, port)
	s.env = append(s.env, "PROFFER_MASTER="+s.url)
	require.NoError(t, os.Mkdir(filepath.Join(s.top, "own"), 0o755))
	return s
}

// newLoopbackSite returns a site without daemons that needs no special rights. Its machines only differ in their loopback addresses. No
// other test process has these.
func newLoopbackSite(t *testing.T, agents int) *site {
	s := siteOn(t, fmt.Sprintf("127.%d.%d.", 1+os.Getpid()>>8%254, os.Getpid()%256), 15050)
	s.machines = slices.Repeat([]*lab{s.lab}, agents)
	return s
}

// newSite makes the machines in namespaces, without daemons. They have their own host names, and a network with no way out. So programs
// that listen on all addresses are safe here. The user's shell is on the machine of the master.
func newSite(t *testing.T, agents int) *site {
	debian(t, "iproute2", "util-linux")
	if out, err := exec.Command("unshare", "--net", "--uts", "--mount", "true").CombinedOutput(); err != nil {
		t.Skipf("this test must make namespaces; run it as root, outside of a restricted container: %v: %s", err, out)
	}
	s := siteOn(t, "10.9.0.", 5050)
	outside := *s.lab
	s.lab, _ = outside.newMachine("master")
	s.sh(`PATH=$PATH:/usr/sbin; ip link add switch type bridge; ip addr add 10.9.0.1/24 dev switch; ip link set switch up`)
	for i := range agents {
		m, pid := outside.newMachine(fmt.Sprint("machine-", i))
		s.sh(fmt.Sprintf(`PATH=$PATH:/usr/sbin; ip link add port%d type veth peer name eth0 netns %d; ip link set port%[1]d master switch up`, i, pid))
		m.sh(fmt.Sprintf(`PATH=$PATH:/usr/sbin; ip addr add %s/24 dev eth0; ip link set eth0 up`, s.address(i)))
		s.machines = append(s.machines, m)
	}
	return s
}

func (s *site) address(machine int) string { return fmt.Sprint(s.network, 10+machine) }

// newMachine returns a copy of l in new namespaces, and the process that keeps them. It ends with the test.
func (l lab) newMachine(name string) (_ *lab, pid int) {
	c := exec.CommandContext(l.t.Context(), "unshare", "--net", "--uts", "--mount", "sh", "-ec",
		`PATH=$PATH:/usr/sbin; hostname "$0"; mount -t tmpfs own "$1"; ip link set lo up; echo ready; exec cat`, name, filepath.Join(l.top, "own"))
	c.Stderr = os.Stderr
	_, err := c.StdinPipe()
	require.NoError(l.t, err)
	out, err := c.StdoutPipe()
	require.NoError(l.t, err)
	require.NoError(l.t, c.Start())
	l.t.Cleanup(func() { _ = c.Wait() })
	require.True(l.t, bufio.NewScanner(out).Scan(), "cannot make the machine %s", name)
	l.env = slices.Clone(l.env)
	l.host = []string{"nsenter", "--target", fmt.Sprint(c.Process.Pid), "--net", "--uts", "--mount", "--wd=" + l.dir}
	return &l, c.Process.Pid
}

// startMaster starts the master, also again.
func (s *site) startMaster() daemon {
	at := s.network + "1"
	return s.daemon("master", "--listen", fmt.Sprint(at, ":", s.port), "--insecure", "--hostname", at, "--registry", filepath.Join(s.top, "registry"))
}

// startAgent starts the agent of a machine, also again. In namespaces, no other machine sees its work directory.
func (s *site) startAgent(machine int, flags ...string) daemon {
	at := s.address(machine)
	return s.machines[machine].addAgent(fmt.Sprint("own/agent-", machine), append([]string{"--listen", fmt.Sprint(at, ":", s.port+1), "--hostname", at, "--insecure"}, flags...)...)
}
