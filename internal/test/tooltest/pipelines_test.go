//go:build linux

package tooltest

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMake(t *testing.T) {
	debian(t, "make")
	l, blocks := startLab(t), recipe(t, "cluster/recipes.md", "make")
	require.Len(t, blocks, 2)
	l.addAgent("agent")
	t.Log(l.sh("make --version | head -n 1"))
	l.write("Makefile", blocks[0]+`
export COLOR = red
check:
	echo "$$COLOR $$SIZE $$OWN $${MESOS_TASK_ID:+task}"
broken:
	exit 3
`)
	l.sh("for n in 1 2 3; do echo $n >$n.txt; done")
	l.sh(blocks[1])
	require.Equal(t, "1\n2\n3", l.sh("zcat 1.txt.gz 2.txt.gz 3.txt.gz"))
	require.Equal(t, "3", l.sh("proffer ps --all | grep -c 'finished.*gzip'"))
	require.Equal(t, "red large mine task", l.sh("OWN=mine make -s check SIZE=large"))
	status, _, told := l.try("make broken")
	require.NotZero(t, status)
	require.Contains(t, told, "Error 3")
}

const snakefile = `
rule all:
    input: "a.part", "b.part"
    output: "all.txt"
    shell: "cat {input} >{output}"
rule part:
    output: "{name}.part"
    threads: 2
    shell: "echo {wildcards.name} $OWN ${{MESOS_TASK_ID:+task}} >{output}"
`

func TestSnakemake(t *testing.T) {
	debian(t, "snakemake")
	l, blocks := startLab(t), recipe(t, "cluster/recipes.md", "Snakemake")
	require.Len(t, blocks, 4)
	snakemake := blocks[3] // for version 7, which Debian has; blocks[2] needs version 8 and a plugin
	l.addAgent("agent")
	t.Log("Snakemake", l.sh("snakemake --version"))
	l.write("proffer-status", blocks[0])
	l.write("proffer-cancel", blocks[1])
	l.env = append(l.env, "OWN=mine")

	l.write("Snakefile", snakefile)
	l.sh(snakemake)
	require.Equal(t, "a mine task\nb mine task", l.sh("cat all.txt"))
	t.Log("three rules have succeeded")

	l.write("Snakefile", "rule broken:\n    output: 'never'\n    shell: 'exit 3'\n")
	status, _, told := l.try(snakemake)
	require.Equal(t, 1, status, told)
	require.Contains(t, told, "Error in rule broken")
	t.Log("a failing rule has failed the workflow")

	// At the interrupt one job has ended, one runs, and one waits for its cpus.
	l.write("Snakefile", `
rule all:
    input: "1.slow", "2.slow"
rule quick:
    output: "quick"
    shell: "touch quick"
rule slow:
    input: "quick"
    output: "{n}.slow"
    threads: 4
    shell: "echo $$ >slow.pid; sleep 600"
`)
	c := l.command("exec 2>log; exec " + snakemake)
	require.NoError(t, c.Start())
	l.await(`test -s slow.pid && test $(grep -c "external jobid" log) = 3`)
	require.NoError(t, syscall.Kill(-c.Process.Pid, syscall.SIGINT))
	_ = c.Wait()
	require.NotContains(t, l.sh("cat log"), "--cluster-cancel failed")
	l.await(`! kill -0 $(cat slow.pid) && test $(proffer ps --all | grep -c '^r[0-9]*  *slow  *killed ') = 2`)
	t.Log("Ctrl-C has killed the job that ran and the job that waited")
}

func TestDask(t *testing.T) {
	python := conda(t, "dask", "dask-jobqueue")
	l := startLab(t)
	l.addAgent("agent")
	l.env = append(l.env, "PATH="+python+":"+bin+":/usr/bin:/bin", // the rest keeps Dask on loopback
		"DASK_JOBQUEUE__LOCAL__SCHEDULER_OPTIONS={'host': '127.0.0.1', 'dashboard_address': '127.0.0.1:0'}",
		"DASK_JOBQUEUE__LOCAL__WORKER_EXTRA_ARGS=['--host', '127.0.0.1', '--dashboard-address', '127.0.0.1:0']")
	t.Log("dask-jobqueue", l.sh(`python -c 'import dask_jobqueue; print(dask_jobqueue.__version__)'`))
	l.write("recipe.py", docsFile(t, "cluster/dask_cluster.py"))
	require.Equal(t, "4950", l.sh("python recipe.py"))
	l.await(`test $(proffer ps --all | grep -c '^r[0-9]*  *dask  *\(killed\|succeeded\) ') = 2`)
	t.Log("two workers have computed, and have ended with the script")
}
