//go:build linux

package tooltest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// mpi is an implementation of MPI.
type mpi struct {
	mpiexec, mpicc string
	oneEach        string // the flags for one rank on each member, with COLOR=red
}

func mpich(t *testing.T) mpi {
	debian(t, "gcc", "mpich", "libmpich-dev")
	return mpi{"mpiexec.mpich", "mpicc.mpich", "-ppn 1 -genv COLOR red"}
}

func openMPI4(t *testing.T) mpi {
	debian(t, "gcc", "openmpi-bin", "libopenmpi-dev")
	return mpi{"mpiexec.openmpi", "mpicc.openmpi", "-N 1 -x COLOR=red"}
}

func openMPI5(t *testing.T) mpi {
	debian(t, "gcc", "libc6-dev")
	dir := conda(t, "openmpi5", "openmpi=5")
	return mpi{filepath.Join(dir, "mpiexec"), "OMPI_CC=gcc " + filepath.Join(dir, "mpicc"), "-N 1 -x COLOR=red"}
}

// asRoot has the flags without which Open MPI refuses to run as root.
const asRoot = " --env OMPI_ALLOW_RUN_AS_ROOT=1 --env OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1"

// buildRing compiles testdata/ring.c in the user's directory, and returns a command line that runs it.
func (s *site) buildRing(m mpi, name string) string {
	source, err := filepath.Abs("testdata/ring.c")
	require.NoError(s.t, err)
	s.sh(m.mpicc + " -o " + name + " '" + source + "'")
	return m.mpiexec + " " + filepath.Join(s.dir, name)
}

var rankLine = regexp.MustCompile(`(?m)^rank (\d+) of \d+ member (\S+) gpus (\S+) pid (\d+)$`)

func TestMPI(t *testing.T) {
	for name, install := range map[string]func(*testing.T) mpi{"MPICH": mpich, "OpenMPI4": openMPI4, "OpenMPI5": openMPI5} {
		t.Run(name, func(t *testing.T) {
			m, s := install(t), newSite(t, 3)
			t.Log(s.sh(m.mpiexec + " --version | head -n 2"))
			s.startMaster()
			for i, machine := range s.machines {
				machine.env = append(machine.env, fmt.Sprint("CUDA_VISIBLE_DEVICES=GPU-", i))
				s.startAgent(i, "--resources", "cpus:8;mem:8192;disk:1000;gpus:1")
			}
			ring, run := s.buildRing(m, "solver"), "proffer run --nodes 3 --mpi"+asRoot

			out := s.sh(run + " --cpus 2.5 --gpus 1 -- " + ring)
			require.Contains(t, out, "ring of 6")
			ranks := map[string]int{}
			for _, line := range rankLine.FindAllStringSubmatch(out, -1) {
				ranks[line[2]+" "+line[3]]++
			}
			require.Len(t, ranks, 3, out)
			for i := range 3 {
				require.Equal(t, 2, strings.Count(out, fmt.Sprint("gpus GPU-", i)), "each member has two ranks, with its own gpu:\n%s", out)
			}

			s.write("twice", "#!/bin/sh\n"+m.mpiexec+" /no/such/program\n"+ring+"\ncd /usr\n"+m.mpiexec+" pwd\nexit 9\n")
			status, out, told := s.try(run + " --script twice")
			require.Equal(t, 9, status, told)
			require.Contains(t, out, "ring of 3")
			require.Equal(t, 3, strings.Count(out, "/usr\n"), out)

			out = s.sh(run + " --cpus 2 -- " + m.mpiexec + " " + m.oneEach + ` sh -c 'echo $COLOR$PROFFER_RANK'`)
			require.ElementsMatch(t, []string{"red0", "red1", "red2"}, strings.Fields(out))

			example := strings.NewReplacer("mpiexec", m.mpiexec, "--cpus 8", "--cpus 1"+asRoot).Replace(recipe(t, "cluster/recipes.md", "MPI")[0])
			require.Contains(t, s.sh(example), "ring of 3")
		})
	}
}

func TestIntelMPI(t *testing.T) {
	mpiexec, s := filepath.Join(conda(t, "impi", "impi_rt"), "mpiexec"), newSite(t, 2)
	s.startMaster()
	for i, machine := range s.machines {
		machine.env = append(machine.env, fmt.Sprint("CUDA_VISIBLE_DEVICES=GPU-", i))
		s.startAgent(i, "--resources", "cpus:8;mem:8192;disk:1000;gpus:1")
	}
	const run, show = "proffer run --nodes 2 --cpus 2 --gpus 1 --mpi --script job", ` sh -c 'echo $COLOR$CUDA_VISIBLE_DEVICES'`
	s.write("job", "export COLOR=red\n"+mpiexec+" -genvnone"+show)
	require.ElementsMatch(t, []string{"redGPU-0", "redGPU-0", "redGPU-1", "redGPU-1"}, strings.Fields(s.sh(run)))
	s.write("job", mpiexec+show)
	status, out, told := s.try(run)
	require.NotZero(t, status)
	require.NotContains(t, out, "GPU-")
	require.Contains(t, told, "-genvnone")
}

func TestMPIMissingOnAnAgent(t *testing.T) {
	m, s := mpich(t), newSite(t, 2)
	s.machines[1].sh("mount --bind /dev/null /usr/bin/hydra_pmi_proxy")
	s.startMaster()
	s.startAgent(0)
	s.startAgent(1)
	status, _, told := s.try("proffer run --nodes 2 --mpi -- " + m.mpiexec + " true")
	require.Equal(t, 126, status, told)
	require.Contains(t, told, "install MPI at the same path on all agents")
}

// A member is the agent's own program. It must start as the task's user, although only root can reach that file.
func TestMPIAsAnotherUser(t *testing.T) {
	m, s := mpich(t), newSite(t, 2)
	ring := s.buildRing(m, "solver")
	s.startMaster()
	for i, machine := range s.machines {
		machine.host = append(machine.host, "sh", "-ec", `mkdir -m 700 "$0"; cp "$1" "$0"; shift; exec "$0/proffer" "$@"`, filepath.Join(s.top, "own/private"))
		s.startAgent(i, "--switch-user")
	}
	out := s.sh("setpriv --reuid nobody --regid nogroup --clear-groups env USER=nobody proffer run --nodes 2 --mpi -- sh -c '" + m.mpiexec + " id -un; " + ring + "'")
	require.Contains(t, out, "nobody\nnobody\n")
	require.Contains(t, out, "ring of 2")
}
