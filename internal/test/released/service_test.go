//go:build unix

package released_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
)

// docs/workers.md: a server and its workers go on with the directories of commit 43c7a708.
func TestDirectoriesOfPackageProfferGoOn(t *testing.T) {
	const hold, finish proffer.Func[string, string] = "hold", "finish"
	anew := func(context.Context, string) (string, error) { return "anew", nil }

	dir := unpacked(t, "43c7a708")
	for _, name := range []string{"killed", "stopped"} {
		require.NoError(t, openWorker(t, dir+"/"+name+"/checkpoint").store.Close())
	}

	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		c, err := proffer.Start(proffer.Config{Dir: dir + "/server"}, host.WithLogger(slog.New(slog.DiscardHandler)))
		require.NoError(t, err)
		defer c.Close()

		weights, err := c.Master().Ask(ctx, "", msg.GetWeights{})
		require.NoError(t, err)
		require.Equal(t, master.WeightsResult{Weights: []role.Weight{{Role: "ann", Weight: 3}}}, weights)

		limit, err := quota.Parse("bob", "", "cpus:2")
		require.NoError(t, err)
		quotas, err := c.Master().Ask(ctx, "", msg.GetQuota{})
		require.NoError(t, err)
		require.Equal(t, []quota.Config{limit}, quotas.(master.QuotaResult).Configs)

		killed := proffer.Agent{Name: "killed", Resources: "cpus:4;mem:1024;disk:1000", Attributes: "zone:west", Dir: dir + "/killed"}
		_, err = c.AddAgent(killed, hold.Executor(anew))
		require.NoError(t, err)

		stopped := proffer.Agent{Name: "stopped", Resources: "cpus:2;mem:1024;disk:1000", Dir: dir + "/stopped"}
		_, err = c.AddAgent(stopped, finish.Executor(anew))
		require.NoError(t, err)

		result, err := finish.Do(ctx, c.Jobs(), queue.Job{ID: "order-18", Role: "ann"}, "late")
		require.NoError(t, err)
		require.Equal(t, "late", result, "the stored result must arrive")

		result, err = hold.Do(ctx, c.Jobs(), queue.Job{ID: "order-17", Role: "ann"}, "wait")
		require.NoError(t, err)
		require.Equal(t, "anew", result, "the interrupted job must run again")

		result, err = finish.Do(ctx, c.Jobs(), queue.Job{Role: "bob"}, "")
		require.NoError(t, err)
		require.Equal(t, "anew", result)
		require.NoError(t, c.Close())
	})
}
