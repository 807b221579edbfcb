package queuetest_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

var (
	seeds     = flag.Int("seeds", 0, "the number of checks of each configuration")
	firstSeed = flag.Int("seed", 1, "the seed of the first check")
)

// Tests without their own seed get a fixed one, so that every run plays the same histories.
func TestMain(m *testing.M) {
	if os.Getenv("RAPID_SEED") == "" {
		_ = flag.Set("rapid.seed", "1") // rapid has this flag
	}
	os.Exit(m.Run())
}

// recorder keeps the failures of a check.
type recorder struct {
	testing.TB
	text strings.Builder
}

func (r *recorder) Errorf(format string, args ...any) { fmt.Fprintf(&r.text, format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Errorf(format, args...) }

// check runs a check of this many histories, and returns its report. rapid has only global flags, so these tests are not parallel.
func check(t *testing.T, seed, histories int, cfg queue.Config, options ...queuetest.Option) string {
	for name, value := range map[string]int64{"rapid.seed": int64(seed) * 1_000_003, "rapid.checks": int64(histories)} {
		defer flag.Set(name, flag.Lookup(name).Value.String())
		require.NoError(t, flag.Set(name, fmt.Sprint(value)))
	}
	r := &recorder{TB: t}
	queuetest.Check(r, cfg, options...)
	return r.text.String()
}

// quotas takes a role, its guarantee and its limit, again and again.
func quotas(texts ...string) (list []quota.Config) {
	for ; len(texts) > 0; texts = texts[3:] {
		c, err := quota.Parse(texts[0], texts[1], texts[2])
		if err != nil {
			panic(err)
		}
		list = append(list, c)
	}
	return list
}

func kind(team role.Name, needs string) queue.Job {
	return queue.Job{Role: team, Needs: resource.MustParse(needs)}
}

const allRules = queue.ForGuarantees | queue.ForShares | queue.ForPriority

var (
	gpuMachines = queuetest.Machines(4, "cpus:32;mem:262144;gpus:8")
	twice       = []role.Weight{{Role: "research", Weight: 2}}
	tree        = []role.Weight{{Role: "eng", Weight: 2}, {Role: "eng/web", Weight: 1}, {Role: "eng/db", Weight: 3}}
	research    = quotas("research", "cpus:20", "cpus:40")
)

// The check accepts the default settings, and those that the manual recommends.
func TestSoundSettingsPass(t *testing.T) {
	onLinux := []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "os", Is: offer.Equals, Value: "linux"}}}}
	type options = []queuetest.Option
	for _, c := range []struct {
		name    string
		cfg     queue.Config
		options options // nil: gpuMachines
	}{
		{"default", queue.Config{}, nil},
		{"one small machine", queue.Config{}, options{queuetest.Machines(1, "cpus:4;mem:8192")}},
		{"mixed machines", queue.Config{}, options{
			queuetest.Machines(5, "cpus:16;mem:65536"), queuetest.Machines(2, "cpus:48;mem:196608;gpus:4"),
		}},
		{"weights", queue.Config{Weights: twice}, nil},
		{"sub-roles", queue.Config{Weights: tree}, nil},
		{"quota", queue.Config{Quota: research}, nil},
		{"quota of sub-roles", queue.Config{
			Quota: quotas("eng", "cpus:10", "cpus:14", "eng/db", "cpus:4", "", "eng/web", "cpus:3", ""),
		}, nil},
		{"gpus of a sub-role", queue.Config{Quota: quotas("eng", "gpus:8", "", "eng/ml", "gpus:8", "")}, nil},
		{"a whole machine", queue.Config{Weights: twice, Quota: quotas("owner", "cpus:32;mem:262144;gpus:8", "")}, nil},
		{"own dominant share", queue.Config{Share: largestOf("cpus", "mem", "gpus"), Reclaim: queue.ForShares}, nil},
		{"lending", queue.Config{Quota: research, Reclaim: queue.ForGuarantees}, nil},
		{"stops for shares", queue.Config{Reclaim: queue.ForShares}, nil},
		{"example of the manual", queue.Config{Weights: twice, Reclaim: queue.ForShares}, nil},
		{"example of the package", queue.Config{Weights: twice, Quota: research, Reclaim: queue.ForShares}, nil},
		{"stops for priority", queue.Config{Reclaim: queue.ForPriority}, nil},
		{"all stops", queue.Config{Weights: twice, Quota: research, Reclaim: allRules, MinRun: 10 * time.Minute}, nil},
		{"past use", queue.Config{Weights: twice, HalfLife: 24 * time.Hour}, nil},
		{"stops and past use", queue.Config{Reclaim: queue.ForShares, HalfLife: 24 * time.Hour, MinRun: time.Hour}, nil},
		{"wait", queue.Config{Behind: queue.Wait}, nil},
		{"spread", queue.Config{Fill: queue.Spread}, nil},
		{"least waste", queue.Config{Fill: queue.LeastWaste}, nil},
		{"pull", queue.Config{Pull: true}, nil},
		{"ciserver", queue.Config{Pull: true, Behind: queue.Pass}, options{
			queuetest.Machines(6, "slots:2"), queuetest.Jobs(kind("", "slots:1")),
		}},
		{"reservation", queue.Config{}, options{queuetest.Machines(3, "cpus:16"), queuetest.Machines(1, "cpus(ml):16")}},
		{"own kinds", queue.Config{}, options{
			queuetest.Machines(2, "cpus:16;gpus:2", "os:linux"), queuetest.Machines(2, "cpus:8", "os:mac"),
			queuetest.Jobs(
				queue.Job{Role: "ci", Needs: resource.MustParse("cpus:4"), Takes: 20 * time.Minute, Constraints: onLinux},
				queue.Job{Role: "ci", Needs: resource.MustParse("cpus:1"), Key: "deploy", Priority: 1},
				queue.Job{Role: "ml", Needs: resource.MustParse("cpus:1"), GPUShare: 0.5},
				queue.Job{Needs: resource.MustParse("cpus:2"), Count: 3, Apart: true}),
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.options == nil {
				c.options = options{gpuMachines}
			}
			histories := long.Or(t, 100, 2)
			if *seeds > 0 {
				histories = 100
			}
			for offset := range long.Seeds(t, cmp.Or(*seeds, 1)) {
				seed := *firstSeed + int(offset)
				if report := check(t, seed, histories, c.cfg, c.options...); report != "" {
					t.Errorf("seed %d: %s", seed, report)
				}
			}
		})
	}
}
