//go:build unix

package mpi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// This file has all that mpiexec sees: its variables, its list of hosts, and the stand-in for ssh.

const (
	standInName  = "proffer-rsh"        // of a link to this program
	launchFile   = "launch.json"        // for the stand-in
	dirVariable  = "PROFFER_MPI_DIR"    // has these files
	intelDaemon  = "hydra_bstrap_proxy" // the program that Intel MPI starts in each member
	mpichDaemon  = "hydra_pmi_proxy"    // the same for MPICH
	noConnection = 5                    // an exit status of mpichDaemon
)

// A member is known to mpiexec by a prefix and its rank. The name must not be that of a machine: mpiexec would start the ranks of a local
// name in the task of member 0. MPICH looks every name up; with a + that fails at once, without a question to DNS.
const (
	mpichPrefix   = "member+"
	openMPIPrefix = "member"
)

// prepare writes the files for mpiexec into the launchDir, and returns the environment of the user's command.
func (l launch) prepare(dir string, slots int) ([]string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	var mpich, openMPI []byte
	for rank := range l.Peers {
		mpich = fmt.Appendf(mpich, "%s%d:%d\n", mpichPrefix, rank, slots)
		openMPI = fmt.Appendf(openMPI, "%s%d slots=%d\n", openMPIPrefix, rank, slots)
	}
	for name, text := range map[string][]byte{"mpich.hosts": mpich, "openmpi.hosts": openMPI, "mpich.conf": l.mpichOptions()} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			return nil, err
		}
	}
	program, err := programOf(strconv.Itoa(os.Getpid()))
	if err != nil {
		return nil, err
	}
	rsh := filepath.Join(dir, standInName)
	if err := os.Symlink(program, rsh); err != nil {
		return nil, err
	}

	// Of variables with one name, the last counts. So the user may change these.
	env := append([]string{
		"HYDRA_CONFIG_FILE=" + filepath.Join(dir, "mpich.conf"),
		"HYDRA_ENV=none", // it would pass on all variables, also CUDA_VISIBLE_DEVICES; the stand-in passes those that can travel
		"I_MPI_PIN=off",
		"OMPI_MCA_hwloc_base_binding_policy=none", // else all commands on an agent bind their ranks to its first cores
		"PRTE_MCA_hwloc_default_binding_policy=none",
	}, os.Environ()...)
	hosts := filepath.Join(dir, "openmpi.hosts")
	return append(env, dirVariable+"="+dir,
		"HYDRA_LAUNCHER=rsh", "HYDRA_LAUNCHER_EXEC="+rsh, "HYDRA_HOST_FILE="+filepath.Join(dir, "mpich.hosts"),
		// Intel MPI
		"I_MPI_HYDRA_BOOTSTRAP=rsh", "I_MPI_HYDRA_BOOTSTRAP_EXEC="+rsh, "I_MPI_HYDRA_HOST_FILE="+filepath.Join(dir, "mpich.hosts"),
		"I_MPI_HYDRA_BRANCH_COUNT="+strconv.Itoa(len(l.Peers)+1), // only member 0 can start ranks
		// Open MPI 4
		"OMPI_MCA_plm=rsh", "OMPI_MCA_plm_rsh_agent="+rsh, "OMPI_MCA_plm_rsh_no_tree_spawn=1", "OMPI_MCA_orte_default_hostfile="+hosts,
		"OMPI_MCA_if_base_do_not_resolve=1",
		// Open MPI 5
		"PRTE_MCA_plm=ssh", "PRTE_MCA_plm_ssh_agent="+rsh, "PRTE_MCA_plm_ssh_no_tree_spawn=1", "PRTE_MCA_prte_default_hostfile="+hosts,
		"PRTE_MCA_prte_do_not_resolve=1",
	), nil
}

// mpichOptions returns the options of MPICH's mpiexec that no variable can set.
func (l launch) mpichOptions() []byte {
	host, _, _ := net.SplitHostPort(l.Peers[0])
	options := "-localhost " + host // the other agents may not know the name of this one
	// MPICH fails if its directory does not exist on all members. A sandbox does not, so ranks start where their line has started.
	here, _ := os.Stat(".")
	if sandbox, err := os.Stat(os.Getenv("MESOS_SANDBOX")); err == nil && os.SameFile(here, sandbox) && runtime.GOOS == "linux" {
		options += " -wdir /proc/self/cwd"
	}
	return []byte(options + "\n")
}

// standIn is the main function of the stand-in for ssh. Its arguments are options, which it ignores, a member's name, and a command line.
// The line starts in the directory of the stand-in if the member has it, and otherwise in the member's own.
func standIn(args []string) (int, error) {
	var l launch
	text, err := os.ReadFile(filepath.Join(os.Getenv(dirVariable), launchFile))
	if err == nil {
		err = json.Unmarshal(text, &l)
	}
	if err != nil {
		return 0, fmt.Errorf("only member 0 can start ranks, and it must keep the variable %s: %w", dirVariable, err)
	}
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		args = args[1:]
	}
	if len(args) < 2 {
		return 0, fmt.Errorf("usage: %s MEMBER COMMAND…", standInName)
	}
	if filepath.Base(args[1]) == intelDaemon {
		if err := l.checkIntel(); err != nil {
			return 0, err
		}
		if at := slices.Index(args, "--upstream-host") + 1; at > 0 && at < len(args) { // the other agents may not know this one's name
			args[at], _, _ = net.SplitHostPort(l.Peers[0])
		}
	}
	line := strings.Join(args[1:], " ")
	if dir, err := os.Getwd(); err == nil {
		line = "cd '" + strings.ReplaceAll(dir, "'", `'\''`) + "' 2>/dev/null; " + line
	}
	for rank := range l.Peers {
		switch n := strconv.Itoa(rank); args[0] {
		case mpichPrefix + n:
			mpiexec := os.Getppid()
			status, err := l.run(context.Background(), rank, line, os.Environ()...)
			if status == noConnection && strings.Contains(args[1], mpichDaemon) && os.Getppid() == mpiexec {
				_ = syscall.Kill(mpiexec, syscall.SIGTERM) // it would wait for ever. The daemon has printed the cause
			}
			return status, err
		case openMPIPrefix + n: // it passes on only the variables of -x, as it does with ssh
			return l.run(context.Background(), rank, line)
		}
	}
	return 0, fmt.Errorf("%q is no member of this command; do not give hosts to mpiexec", args[0])
}

// checkIntel returns an error if the mpiexec of Intel MPI would give all ranks the gpus of member 0. No variable can prevent that.
func (l launch) checkIntel() error {
	if len(l.Peers) == 1 || os.Getenv("CUDA_VISIBLE_DEVICES") == "" {
		return nil
	}
	args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", os.Getppid())) // Intel MPI runs only on Linux
	for arg := range strings.SplitSeq(string(args), "\x00") {
		if option := strings.TrimLeft(arg, "-"); option == "genvnone" || option == "genvlist" {
			return nil
		}
	}
	return errors.New("with Intel MPI, all ranks would get the gpus of member 0; use mpiexec -genvnone. The ranks still get your variables")
}
