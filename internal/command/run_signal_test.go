//go:build unix

package command

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// blocksOfManual returns the code blocks in a section of the manual.
func blocksOfManual(t *testing.T, page, heading string) (blocks []string) {
	text, err := os.ReadFile("../../docs/" + page)
	require.NoError(t, err)
	_, section, found := strings.Cut(string(text), "\n## "+heading+"\n")
	require.True(t, found)
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile("(?s)```[a-z]*\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// model has a loader that saving needs, and that must not outlive the trainer.
const model = `import itertools, subprocess, time
loader = subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
subprocess.Popen(["sh", "-c", "trap 'echo rest ended; exit' TERM; echo trains; while :; do sleep 0.1; done"])
batches = itertools.count
def step(batch):
    if batch == 0: print("steps", flush=True)
    time.sleep(0.01)
def save():
    loader.stdin.write(b"saved\n")
    print(loader.stdout.readline().decode(), end="", flush=True)
`

func TestRecipeForCheckpoints(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("it needs Python")
	}
	blocks, dir := blocksOfManual(t, "cluster/recipes.md", "Checkpoints"), t.TempDir()
	for name, text := range map[string]string{"train.sh": blocks[1], "train.py": blocks[2], "model.py": model} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute) // less than the grace period
	defer cancel()
	var out, told sharedBuffer
	self, err := os.Executable()
	require.NoError(t, err)
	c := exec.CommandContext(ctx, self, strings.Fields(blocks[0])[1:]...)
	c.Dir, c.Env, c.Stdout, c.Stderr = dir, append(os.Environ(), asProffer+"=1"), &out, &told
	require.NoError(t, c.Start())
	require.Eventually(t, func() bool { return len(strings.Fields(out.String())) == 2 }, time.Minute, 10*time.Millisecond, &told)
	require.NoError(t, c.Process.Signal(syscall.SIGINT))
	require.NoError(t, c.Wait(), told.String())
	require.True(t, strings.HasSuffix(out.String(), "\nsaved\nrest ended\n"), out.String())
}

// No variable that a task gets from Proffer reaches a command that it runs with --env-all, unless that command has its own.
func TestOwnVariablesStayBehind(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	s := startTwoAgentsWithPorts(t, 21500)
	missing := filepath.Join(t.TempDir(), "a/b")
	inner := `HOSTNAME=outer COLOR=red TMPDIR=` + missing + ` ` + asProffer + `=1 "$SELF" run ` + strings.Join(s.flags, " ") +
		` --cpus 0.5 --mem 0.25G --env-all -- sh -c 'test -d $TMPDIR && env' 2>/dev/null`
	self, err := os.Executable()
	require.NoError(t, err)
	got := s.do("run --nodes 2 --mpi --array 1 --ports 1 --env SELF="+self, inner)
	require.NotRegexp(t, `(?m)^(PET_|HYDRA_|I_MPI_|OMPI_|PRTE_|PORT|HOSTNAME=outer|PROFFER_(RANK|PEERS|INDEX|MPI|MASTER))`, got)
	require.Subset(t, strings.Fields(got), []string{"COLOR=red", "PROFFER_CPUS=0.5", "PROFFER_MEM=256", "TMPDIR=" + missing})
	require.Zero(t, run([]string{"run", s.flags[0], s.flags[1], "--env", "TMPDIR=/dev/null/a", "sh", "-c", `test -z "$TMPDIR"`},
		nil, io.Discard, io.Discard))
}
