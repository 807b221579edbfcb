//go:build unix

package command

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// freePorts returns the first of some ports that no program uses now.
func freePorts(t *testing.T, n int) int { return freePortsFrom(t, 22000, n) }

// freePortsFrom is like freePorts. Tests that run in parallel need different lowest ports.
func freePortsFrom(t *testing.T, lowest, n int) int {
	first := lowest + os.Getpid()%400*n
	for port := first; port < first+n; port++ {
		require.Less(t, port, 1<<16)
		if l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port)); err == nil {
			l.Close()
		} else {
			first = port + 1
		}
	}
	return first
}

// The commands do what mpiexec does. Package tooltest has the tests with real MPI.
func TestMPI(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	s := startTwoAgentsWithPorts(t, freePorts(t, 20))
	const mpiexec = `for host in $(cat $HYDRA_HOST_FILE); do $HYDRA_LAUNCHER_EXEC ${host%:*} "echo \$PROFFER_RANK ${host#*:} \$COLOR"; done`
	require.Equal(t, "only 0\n0 2 red\n1 2 red", s.do("run --nodes 2 --cpus 2 --mpi --in-order --env COLOR=red", "echo only $PROFFER_RANK; "+mpiexec))
	s.fails("run --nodes 2 --mpi", 7, "member 0", "exit 7")
	require.Equal(t, "0 1", s.do("run --nodes 1 --cpus 1.5 --mpi --here", mpiexec))

	script := filepath.Join(t.TempDir(), "script")
	require.NoError(t, os.WriteFile(script, []byte(`echo secret $(sed 's/.*"Secret":"\([^"]*\).*/\1/' $PROFFER_MPI_DIR/launch.json)`), 0o600))
	id := s.do("submit --nodes 2 --mpi --array 1-2 --script " + script)
	s.do("wait " + id)
	words := strings.Fields(s.do("logs " + id))
	require.Len(t, words, 4)
	require.NotEqual(t, words[1], words[3], "each launch has its own secret")
	require.NotContains(t, s.do("ps --json "+id), words[1])

	s.fails("run --mpi", 2, "--mpi needs --nodes", "true")
	s.fails("submit --nodes 2 --mpi --cpus 0.5", 2, "--cpus 1 or more", "true")
	s.fails("run --nodes 2 --mpi --image docker://debian", 2, "does not work with --image", "true")
}
