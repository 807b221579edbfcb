//go:build unix

package command

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/workerpool"
	"github.com/proffer-go/proffer/transport/console"
)

func TestCommandsAtAnEmbeddedMaster(t *testing.T) {
	long.OrRace(t)

	pool := workerpool.Start(t)
	url := pool.Serve(console.Options{})
	run := func(line string) string {
		var out bytes.Buffer
		args := slices.Insert(strings.Fields(line), 1, "--master", url)
		status := cli.Run(commands, cli.Call{Args: args, Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Ctx: t.Context()})
		return fmt.Sprintf("status %d\n%s", status, &out)
	}
	await := func(line, pattern string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) { assert.Regexp(c, pattern, run(line)) }, time.Minute, 100*time.Millisecond)
	}

	pool.AddWorker("localhost")
	pool.Call("gold", 11)
	await("ps", `(?s)FUNCTION +WAITING\n.* waiting .* 3\n.* running .* resize`)
	pool.Call("basic", 5)
	await("why basic", "^status 0\nimages has 5 tasks waiting in role basic: all suitable agents are busy, because other tasks use the resources.*\n$")
	task := regexp.MustCompile(`(?m)^(\S+) .* running`).FindStringSubmatch(run("ps"))[1]

	for line, pattern := range map[string]string{
		"why images":  "3 tasks waiting in role gold",
		"why " + task: "is running on localhost",
		"roles":       "gold +3 +100%",
		"agents":      "FUNCTIONS\nlocalhost .* - +crop,resize\n",
	} {
		assert.Regexp(t, "(?s)^status 0.*"+pattern, run(line))
	}

	for _, line := range []string{"submit true", "run true", "logs " + task, "usage", "wait r1", "retry r1"} {
		assert.Regexp(t, "(?s)^status [1-9].*daemon", run(line), line)
	}

	changes := []string{"weight basic 2", "quota basic --limit cpus:2", "drain localhost"}
	for _, line := range changes {
		assert.Regexp(t, "(?s)^status 1.*AllowChanges", run(line))
	}

	url = pool.Serve(console.Options{AllowChanges: true})
	for _, line := range changes {
		assert.Regexp(t, "^status 0", run(line))
	}
	await("roles", "basic +2 .* cpus:2")
	await("agents", "drained")
}
