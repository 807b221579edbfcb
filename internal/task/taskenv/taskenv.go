// Package taskenv knows the environment variables that belong to one task or to one machine. They must not travel with a user's other
// variables: not with --env-all, and not from mpiexec to its ranks.
package taskenv

import (
	"regexp"
	"strings"
)

var own = matchAny(
	// The agent and proffer run set these. PROFFER_ also covers the caller's master and password.
	`MESOS_.*`, `PROFFER_.*`, `PORT[0-9]+`, `USER`, `LOGNAME`, `PWD`,
	// Shells set these.
	`HOSTNAME`, `HOST`,
	// These select gpus.
	`.*_VISIBLE_DEVICES`, `CUDA_DEVICE_ORDER`, `GPU_DEVICE_ORDINAL`, `NV_GPU`,
	`ZE_AFFINITY_MASK`, `ONEAPI_DEVICE_SELECTOR`, `SYCL_DEVICE_FILTER`,
	// A member of a gang has these for torchrun.
	`PET_(NNODES|NODE_RANK|MASTER_ADDR|MASTER_PORT)`,
	// With --mpi, member 0 has these for mpiexec.
	`HYDRA_(CONFIG_FILE|ENV|HOST_FILE|LAUNCHER|LAUNCHER_EXEC)`,
	`I_MPI_(PIN|HYDRA_(BOOTSTRAP|BOOTSTRAP_EXEC|BRANCH_COUNT|HOST_FILE))`,
	`OMPI_MCA_(hwloc_base_binding_policy|if_base_do_not_resolve|orte_default_hostfile|plm|plm_rsh_agent|plm_rsh_no_tree_spawn)`,
	`PRTE_MCA_(hwloc_default_binding_policy|plm|plm_ssh_agent|plm_ssh_no_tree_spawn|prte_default_hostfile|prte_do_not_resolve)`,
	// mpiexec sets these for one rank.
	`PMI_(RANK|SIZE|FD|PORT|ID)`, `PMIX_(RANK|NAMESPACE|SERVER_.*)`, `MPI_LOCAL(RANKID|NRANKS)`, `OMPI_COMM_WORLD_.*`,
)

// ofHost matches the variables that name files which an image does not have.
var ofHost = matchAny(`LD_LIBRARY_PATH`, `LD_PRELOAD`, `TMPDIR`, `TMP`, `TEMP`, `TEMPDIR`)

func matchAny(names ...string) *regexp.Regexp {
	return regexp.MustCompile(`^(` + strings.Join(names, "|") + `)$`)
}

// Travels reports whether a variable means the same in another task, on another machine.
func Travels(name string) bool { return name != "" && !own.MatchString(name) }

// TravelsIntoImage is like Travels, for a task that runs in an image.
func TravelsIntoImage(name string) bool { return Travels(name) && !ofHost.MatchString(name) }
