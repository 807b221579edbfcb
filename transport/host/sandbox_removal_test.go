package host_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport/host"
)

// storedSandbox is what an earlier run of the agent has left.
type storedSandbox struct {
	dir, user, series string
	kib               int
	age               time.Duration
}

// A crash loop and a user with much output fill a disk. The small outputs of others stay, although they are the oldest. Of a service at
// most the last three attempts stay, also if there is room.
func TestSandboxesOfOthersAreSpared(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 6, 2)) {
		random, root := rand.New(rand.NewPCG(seed, 0)), t.TempDir()
		var all []storedSandbox
		for n := range 4 {
			all = append(all, storedSandbox{user: fmt.Sprint("modest", n%2), kib: 1, age: time.Duration(100+n) * time.Hour})
		}
		for n := range 16 {
			s := storedSandbox{user: "loud", kib: 50 + random.IntN(50), age: time.Duration(1+n) * time.Minute}
			s.series = []string{"", "F/web-r1", "F/db-r2"}[random.IntN(3)]
			all = append(all, s)
		}
		room := []int{1 << 20, 400, 100}[seed%3]
		used := func() (kib int) {
			for _, s := range all {
				if exists(s.dir) {
					kib += s.kib
				}
			}
			return kib
		}
		host.SetCrowded(t, func(string) bool { return used() > room })
		synctest.Test(t, func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			for i, s := range all {
				executor := filepath.Join(root, "frameworks", "F", "executors", fmt.Sprint(i))
				all[i].dir = filepath.Join(executor, "runs", "0b7e")
				require.NoError(t, os.MkdirAll(all[i].dir, 0o700))
				require.NoError(t, os.WriteFile(filepath.Join(all[i].dir, "stdout"), make([]byte, s.kib<<10), 0o600))
				require.NoError(t, os.WriteFile(filepath.Join(executor, "0b7e.user"), []byte("nobody\n"), 0o600))
				require.NoError(t, os.WriteFile(filepath.Join(executor, "0b7e.removal"), []byte(s.user+"\n"+s.series+"\n"), 0o600))
				require.NoError(t, os.Chtimes(all[i].dir, time.Now().Add(-s.age), time.Now().Add(-s.age)))
			}
			cell, cfg := newCell(t, ctx, false), agentConfig("agent-1")
			cfg.WorkDir = root
			a, err := host.OpenAgent(ctx, cell.nw, cfg, host.Executors{})
			require.NoError(t, err)
			cell.servers.run(func() error { return a.Run(ctx) })
			time.Sleep(70 * time.Second)
			stop()
			cell.servers.wg.Wait()
		})
		require.LessOrEqual(t, used(), room, "seed %d", seed)
		later := map[string]int{}
		for _, s := range all {
			switch {
			case s.series != "" && later[s.series] >= 3:
				require.NoDirExists(t, s.dir, "seed %d", seed)
			case s.user != "loud" || room == 1<<20:
				require.DirExists(t, s.dir, "seed %d", seed)
			}
			later[s.series]++
		}
	}
}
