//go:build unix

package command

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
)

const unknownExclusion = "is no scalar resource of any agent"

func TestExcludedResourcesDoNotCountInShares(t *testing.T) {
	t.Parallel()

	for _, flag := range []string{"--fair_sharing_excluded_resource_names", "--fair-sharing-excluded-resource-names"} {
		local := startLocal(t, "--offer-rules", "v2", "--resources", "cpus:4;mem:1024;disk:100;gpus:1", flag, "gpus, gpu,")
		s := submitter{t: t, flags: []string{"--master", local.master}}
		s.do("submit --role lab --cpus 1 --gpus 1", "exec sleep 600")
		s.await("ps", "running")

		var rows []struct{ Share float64 }
		require.NoError(t, json.Unmarshal([]byte(s.do("roles --json")), &rows))
		require.Equal(t, 0.25, rows[0].Share, "1 of 4 CPUs; the only GPU does not count")

		log := local.finish(t)
		require.Equal(t, 1, strings.Count(log, unknownExclusion))
		require.Contains(t, log, "name=gpu ")
	}
}

func TestExcludedResourcesAreOnlyNames(t *testing.T) {
	for _, list := range []string{"gpus:4", "gpus disk", "gpus;disk"} {
		got := dryRun(commandNamed("local"), "--fair-sharing-excluded-resource-names", list)
		require.Equal(t, cli.ExitUsage, got.status)
		require.Contains(t, got.told, "want only names, between commas")
	}
}

func TestMasterWarnsOfAnExcludedNameWhenItsAgentsHaveJoined(t *testing.T) {
	long.Only(t, "waits until no more agents join")
	t.Parallel()

	master, words := startDaemon(t, "master", "--registry", t.TempDir(), "--fair_sharing_excluded_resource_names=gpus,gpu")
	agent, _ := startDaemon(t, "agent", "--master", words[1], "--work-dir", t.TempDir(), "--resources", "cpus:1;mem:64;disk:64;gpus:1", "--limits=false")
	require.Eventually(t, func() bool { return strings.Contains(master.errs.String(), unknownExclusion) }, time.Minute, 20*time.Millisecond)

	agent.finish(t)
	log := master.finish(t)
	require.Equal(t, 1, strings.Count(log, unknownExclusion))
	require.Contains(t, log, "name=gpu ")
}
