//go:build unix

package command

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
)

// watchedCluster is a master that a test asks by commands, and through its web page.
type watchedCluster struct {
	t   *testing.T
	url string
}

func (c watchedCluster) run(command string, args ...string) (output string, ok bool) {
	var out bytes.Buffer
	args = slices.Concat(strings.Fields(command), []string{"--master", c.url}, args)
	status := cli.Run(commands, cli.Call{Args: args, Stdin: strings.NewReader(""), Stdout: &out, Stderr: new(bytes.Buffer), Ctx: c.t.Context()})
	return out.String(), status == 0
}

// list reads the rows that a command prints.
func (c watchedCluster) list(t require.TestingT, command string, rows any) {
	out, ok := c.run(command, "--json")
	require.True(t, ok, command)
	require.NoError(t, json.Unmarshal([]byte(out), rows))
}

// read gets a document of the page, or the first one of a stream.
func (c watchedCluster) read(t require.TestingT, path string, document any) {
	answer, err := http.Get(c.url + path)
	require.NoError(t, err)
	defer answer.Body.Close()

	for lines := bufio.NewReader(answer.Body); ; {
		line, err := lines.ReadString('\n')
		if line = strings.TrimPrefix(line, "data: "); strings.HasPrefix(line, `{"`) || err != nil {
			require.NoError(t, json.Unmarshal([]byte(line), document))
			return
		}
	}
}

// play makes random changes. The master refuses some, such as a guarantee above a limit.
func (c watchedCluster) play(random *rand.Rand) {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }

	const steps = 10 // the page explains so many runs of one user
	for range steps {
		role, agent, cpus := pick("a", "b", "b/x"), fmt.Sprint("S", random.IntN(2)), fmt.Sprint("cpus:", 1+random.IntN(3))

		switch random.IntN(10) {
		case 0:
			c.run("weight", role, pick("2", "0.5"))
		case 1:
			c.run("quota", pick("--limit", "--guarantee"), cpus, role)
		case 2:
			c.run("reserve", agent, role, cpus)
		case 3:
			c.run("volume create", pick("--exclusive", "--json"), agent, role, "v", "10")
		case 4:
			c.run("drain", "--kill", agent)
		default:
			flags := pick("--array 1-3", "--cpus 64", "--cpus 3", "--nodes 2", "--nodes 5", "--array 1-3 --at-once 1", "--after r1", "--volume v", "--preemptible")
			c.run("submit", slices.Concat([]string{"--role", role}, strings.Fields(flags), []string{"sleep", "600"})...)
		}
	}
}

func (c watchedCluster) compareRoles(t *assert.CollectT) {
	type role struct {
		Role                                 string
		Weight, Share                        float64
		Guarantee, Limit, Reserved, Borrowed map[string]float64 `json:",omitempty"`
	}

	var printed []role
	var shown struct {
		View struct{ Roles struct{ Rows []role } }
	}
	c.list(t, "roles", &printed)
	c.read(t, "/console/live?view=overview", &shown)

	want, _ := json.Marshal(append([]role{}, printed...))
	got, _ := json.Marshal(shown.View.Roles.Rows)
	assert.JSONEq(t, string(want), string(got))
}

func (c watchedCluster) compareAgents(t *assert.CollectT) {
	var printed []struct {
		ID, State, Trouble string
		Used               map[string]float64
	}
	var shown struct {
		View struct {
			Rows []struct {
				ID, State, Trouble string
				Resources          []struct {
					Name             string
					Used, Over, Free resource.Scalar
				}
			}
		}
	}
	c.list(t, "agents", &printed)
	c.read(t, "/console/live?view=agents", &shown)

	var want, got []string
	for _, a := range printed {
		want = append(want, fmt.Sprint(a.ID, a.State, a.Trouble, a.Used["cpus"]))
	}
	for _, a := range shown.View.Rows {
		cpus := a.Resources[0]
		got = append(got, fmt.Sprint(a.ID, a.State, a.Trouble, (cpus.Used+cpus.Over).Float()))
		assert.True(t, a.State == "active" || cpus.Free == 0)
	}
	assert.ElementsMatch(t, want, got)
}

func (c watchedCluster) compareVolumes(t *assert.CollectT) {
	type volume struct {
		Agent, Role, ID string
		MiB             float64
		Shared          bool
		InUse           bool `json:"in_use"`
	}

	var printed []volume
	var shown struct{ View struct{ Rows []volume } }
	c.list(t, "volume list", &printed)
	c.read(t, "/console/live?view=volumes", &shown)

	assert.ElementsMatch(t, printed, shown.View.Rows)
}

func (c watchedCluster) compareCauses(t *assert.CollectT) {
	var printed []struct {
		ID       string
		Commands struct{ Waiting int }
	}
	var shown map[string]struct{ First []struct{ ID, Reason string } }
	c.list(t, "ps", &printed)
	c.read(t, "/runs/waiting", &shown)

	causes := map[string]string{}
	for _, backlog := range shown {
		for _, run := range backlog.First {
			causes[run.ID] = run.Reason
		}
	}

	for _, run := range printed {
		if run.Commands.Waiting > 0 {
			why, _ := c.run("why", run.ID)
			assert.Contains(t, why, ": "+causes[run.ID]+"\n")
		}
	}
}

func TestPageAndCommandsAgree(t *testing.T) {
	long.Only(t, "starts real commands")

	for seed := range long.Seeds(t, 8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			local := startLocal(t, "--agents", "2", "--lend", "1s")
			c := watchedCluster{t, local.master}
			c.play(rand.New(rand.NewPCG(seed, 0)))

			// Tasks still start and end for a moment, so two reads may differ at first.
			for _, compare := range []func(*assert.CollectT){c.compareRoles, c.compareAgents, c.compareVolumes, c.compareCauses} {
				require.EventuallyWithT(t, compare, time.Minute, 200*time.Millisecond)
			}
		})
	}
}
