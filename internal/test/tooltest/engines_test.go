//go:build linux

package tooltest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// sparkJob computes on both workers. Then it keeps its cluster until the file go exists.
const sparkJob = `
import os, time
from pyspark import SparkConf, SparkContext
conf = SparkConf().setAll([("spark.cores.max", "4"), ("spark.executor.memory", "512m"), ("spark.ui.enabled", "false"),
    ("spark.scheduler.minRegisteredResourcesRatio", "1"), ("spark.scheduler.maxRegisteredResourcesWaitingTime", "600s")])
with SparkContext(conf=conf) as spark:
    parts = spark.range(100, numSlices=2).mapPartitions(lambda part: [(os.environ["PROFFER_RANK"], sum(part))]).collect()
    print("Spark", spark.version, "sum", sum(n for _, n in parts), "members", *sorted(rank for rank, _ in parts), flush=True)
    while not os.path.exists("go"):
        time.sleep(0.2)
`

// TestEngines plays the three teams of docs/cluster/recipes.md.
func TestEngines(t *testing.T) {
	debian(t, "openssl", "procps")
	// Debian's package of Redis would start a server of its own.
	sparkBin, redisBin, m := conda(t, "spark", "pyspark", "openjdk=17"), conda(t, "redis", "redis-server"), mpich(t)
	redis, spark := recipe(t, "cluster/recipes.md", "Redis"), recipe(t, "cluster/recipes.md", "Spark")
	mpi := recipe(t, "cluster/recipes.md", "All together")
	solver, large := mpi[:1], mpi[1:]
	require.Equal(t, []int{2, 1, 1, 1}, []int{len(redis), len(spark), len(solver), len(large)})

	s := newSite(t, 3)
	s.startMaster()
	for i := range s.machines {
		s.startAgent(i, "--resources", "cpus:8;mem:16384;disk:20000")
	}
	s.buildRing(m, "ring")
	s.sh("mkdir bin")
	s.write("bin/mpiexec", "#!/bin/sh\nexec "+m.mpiexec+` "$@"`)
	s.env = append(s.env, "PATH="+strings.Join([]string{s.dir + "/bin", sparkBin, redisBin, bin, "/usr/bin:/bin"}, ":"),
		"JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData") // Java then needs less processor time
	s.write("redis.sh", redis[0])
	s.write("spark.sh", docsFile(t, "cluster/spark.sh"))
	s.write("job.py", sparkJob)
	s.write("solver", "#!/bin/sh\nexec ./ring go\n")

	require.Contains(t, s.sh(redis[1]+`printf %s "$REDISCLI_AUTH" >password`), "\nOK")
	s.env = append(s.env, "REDISCLI_AUTH="+s.sh("cat password"))
	const client = "redis-cli -u redis://$(proffer address --wait redis) "
	t.Log(s.sh("redis-server --version"))
	s.sh(spark[0])
	s.sh(solver[0])
	s.awaitOutput("solver", "rank 5 of 6")
	for _, stage := range []string{"Successfully registered with master", "Registered executor", "Spark .* sum"} {
		s.awaitOutput("spark", stage)
	}
	result := s.sh("proffer logs spark 2>/dev/null")
	require.Contains(t, result, "sum 4950 members 1 2")
	t.Log(result)
	s.sh(large[0])
	roles := s.sh("proffer roles")
	for role, cpus := range map[string]int{"analytics": 6, "db": 1, "physics": 6} {
		require.Regexp(t, fmt.Sprintf(`(?m)^%s +1 +\S+ +cpus:%d;`, role, cpus), roles)
	}
	t.Logf("three roles work at once:\n%s\n%s\n%s", roles, s.sh("proffer ps"), s.sh("proffer why large"))

	address := s.sh("proffer address redis")
	require.Equal(t, s.address(0)+":31379", address)
	pid := s.sh(client + `info server | sed -n 's/^process_id:\([0-9]*\).*/\1/p'`)
	s.sh("kill -9 " + pid)
	s.await("! test -e /proc/" + pid + " && " + client + "ping | grep PONG")
	require.Equal(t, address, s.sh("proffer address redis"))
	require.Equal(t, "hello", s.sh(client+"get greeting"))
	t.Log("Redis is back after SIGKILL, with its address and its data:", s.sh("proffer why redis"))

	s.sh("proffer submit --name second --role db --volume data -- ls data")
	s.await("proffer why second | grep volume")
	t.Log(s.sh("proffer why second"))

	require.Regexp(t, `large +waiting`, s.sh("proffer ps large"))
	s.write("go", "")
	s.sh("proffer wait spark solver large")
	require.Contains(t, s.sh("proffer logs solver"), "ring of 6")
	require.Contains(t, s.sh("proffer logs large"), "ring of 3")
	s.awaitNoSpark()
	t.Log("Spark and MPI have ended, and the large job has run on their cpus")

	s.write("job.py", "raise SystemExit(7)\n")
	status, _, told := s.try("proffer wait $(" + spark[0] + ")")
	require.Equal(t, 7, status, told)
	s.awaitNoSpark()
	t.Log("a failing Spark job has ended its cluster:", told)

	require.Regexp(t, `second +waiting`, s.sh("proffer ps second"))
	s.sh("proffer kill redis; proffer wait second")
	require.Contains(t, s.sh("proffer logs second"), "appendonly")
	t.Log("the second command has got the volume only after the end of Redis")
}

// awaitOutput waits until a run prints a line with this pattern. The run must not end before that.
func (s *site) awaitOutput(run, pattern string) {
	s.t.Helper()
	s.await(fmt.Sprintf(`proffer logs %s >output 2>&1 || true; grep -q '%s' output || proffer ps --json %[1]s | grep exit_status || ! tail -n 50 output`, run, pattern))
	require.Regexp(s.t, pattern, s.sh("proffer logs "+run+" 2>&1"))
}

// awaitNoSpark waits until the role of Spark holds nothing, and no machine has a process of Java or Python.
func (s *site) awaitNoSpark() {
	s.t.Helper()
	s.await(`proffer roles >roles; ! grep '^analytics.*cpus' roles`)
	for _, m := range s.machines {
		m.await(`! pgrep -a --ns $$ --nslist net 'java|python'`)
	}
}
