//go:build linux

package tooltest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

func TestCompetingMPIRings(t *testing.T) {
	long.Only(t, "runs MPI on three agents")
	probe := `command -v mpiexec.mpich && echo '#include <mpi.h>' | mpicc.mpich -E -x c - >/dev/null`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", probe).CombinedOutput(); err != nil {
		t.Skipf("this test needs mpiexec.mpich and mpicc.mpich; install Debian's mpich and libmpich-dev: %v: %s", err, out)
	}
	s, library := newLoopbackSite(t, 3), filepath.Join(t.TempDir(), "loopback.so")
	prepare(t, "gcc", "-shared", "-fPIC", "-o", library, "testdata/loopback.c")
	ring := s.buildRing(mpi{mpiexec: "mpiexec.mpich", mpicc: "mpicc.mpich"}, "ring")
	// The ranks use shared memory. Over TCP, MPICH 4.0 at times hangs in MPI_Finalize, also without Proffer.
	line := "--env UCX_TLS=self,sm -- env LD_PRELOAD=" + library + " " + ring
	(&rings{site: s, lines: []string{line, line}}).compete()
}

func TestRingsOfMPICHAndOpenMPICompete(t *testing.T) {
	first, second, s := mpich(t), openMPI4(t), newSite(t, 3)
	(&rings{site: s, lines: []string{"-- " + s.buildRing(first, "first"), asRoot + " -- " + s.buildRing(second, "second")}}).compete()
}

// rings submits rings that each need the whole cluster.
type rings struct {
	*site
	lines   []string // two: more flags and the command of a ring
	waiting []string // ids of runs
	count   int
}

// submit adds a ring. The rings take turns in their role and in their MPI. A ring goes on until the file with the id of its run exists.
func (r *rings) submit() {
	r.count++
	id := r.sh(fmt.Sprintf("proffer submit --nodes 3 --mpi --role team%d %s %s/r%d", r.count%2, r.lines[r.count%2], r.dir, r.count))
	require.Equal(r.t, fmt.Sprint("r", r.count), id)
	r.waiting = append(r.waiting, id)
}

// next waits until a ring has started. It returns its run, and the processes of its ranks.
func (r *rings) next() (id string, pids []string) {
	find := `for id in ` + strings.Join(r.waiting, " ") + `; do test $(proffer logs $id | grep -c '^rank') = 3 && echo $id; done | grep .`
	r.await(find)
	id = r.sh(find)
	require.Contains(r.t, r.waiting, id, "only one ring has room")
	r.waiting = strings.Fields(strings.Replace(strings.Join(r.waiting, " "), id, "", 1))
	for _, line := range rankLine.FindAllStringSubmatch(r.sh("proffer logs "+id), -1) {
		pids = append(pids, line[4])
	}
	return id, pids
}

// ends waits for the end of a ring, and of all its ranks.
func (r *rings) ends(id string, pids []string, succeeds bool) {
	r.await(`proffer ps --json ` + id + ` | grep -q '"exit_status"'`)
	require.Equal(r.t, succeeds, strings.Contains(r.sh("proffer ps --json "+id+" | tr -d ' \n'"), `"exit_status":0`))
	for _, pid := range pids {
		r.await("! grep -qs '^State:.[^Z]' /proc/" + pid + "/status") // in a container, nobody may collect a zombie
	}
	_, out, _ := r.try("proffer logs " + id)
	if succeeds {
		require.Contains(r.t, out, "ring of 3")
		require.Len(r.t, rankLine.FindAllString(out, -1), 3, "no rank runs twice:\n%s", out)
	}
}

// compete starts the daemons, lets rings compete, and kills a rank, the master and an agent.
func (r *rings) compete() {
	t := r.t
	master, size := r.startMaster(), []string{"--resources", "cpus:1;mem:1024;disk:1000;ports:[15060-15069]"}
	agents := []daemon{r.startAgent(0, size...), r.startAgent(1, size...), r.startAgent(2, size...)}
	stop := func(d daemon, how syscall.Signal) {
		require.NoError(t, d.Process.Signal(how))
		_, _ = d.Process.Wait()
	}

	const run = "proffer run --nodes 3 --mpi"
	out := r.sh(run + " --role a " + r.lines[0] + " & " + run + " --role b " + r.lines[1] + "; wait $!")
	require.Equal(t, 2, strings.Count(out, "ring of 3"), out)
	t.Log("two rings of proffer run have taken turns")

	r.submit()
	for range 2 {
		r.submit()
		id, pids := r.next()
		r.sh("kill -9 " + pids[1])
		r.ends(id, pids, false)
	}
	t.Log("a killed rank has ended its ring")

	r.submit()
	id, pids := r.next()
	stop(master, syscall.SIGKILL)
	r.startMaster()
	stop(agents[1], syscall.SIGKILL)
	agents[1] = r.startAgent(1, size...)
	r.write(id, "")
	r.ends(id, pids, true)
	t.Log("a ring has outlived a crash of the master, and one of an agent")

	id, pids = r.next()
	stop(agents[2], syscall.SIGTERM)
	r.ends(id, pids, false)
	r.submit() // only now: a ring would fail if it got an offer of the agent that was stopping
	r.startAgent(2, size...)
	id, pids = r.next()
	r.write(id, "")
	r.ends(id, pids, true)
	t.Log("a ring has ended with an agent, and the next one has run when the agent was back")
}
