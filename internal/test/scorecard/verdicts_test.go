package scorecard

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func mustParseRow(t *testing.T, text string) row {
	r, err := parseRow(text)
	require.NoError(t, err)
	return r
}

func TestOnlyClearChangesCount(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after string
		loss          string // "": none
	}{
		{"equal", "utilization=90,91,92", "utilization=90,91,92", ""},
		{"4 points of utilization", "utilization=91,91,91", "utilization=87,87,87", ""},
		{"5 points of utilization", "utilization=91,91,91", "utilization=86,86,86", "utilization 91 → 86"},
		{"within the scatter", "utilization=99,80,90", "utilization=60,79,70", ""},
		{"beyond the scatter", "utilization=99,80,90", "utilization=30,49,40", "utilization 90 → 40"},
		{"one bad repeat", "utilization=90,90,90", "utilization=90,10,90", ""},
		{"slots", "slots=80,80,80", "slots=70,70,70", "slots 80 → 70"},
		{"throughput", "jobs=1500,1500,1500", "jobs=1100,1100,1100", "jobs 1500 → 1100"},
		{"a share", "service:a=100,100,100", "service:a=85,85,85", "service:a 100 → 85"},
		{"a surplus above the share", "service:a=180,180,180", "service:a=100,100,100", ""},
		{"a short wait", "wait:a0=1,1,1", "wait:a0=15,15,15", ""},
		{"a long wait", "wait:a0=30,30,30", "wait:a0=80,80,80", "wait:a0 30 → 80"},
		{"an agent less", "spread:a=3,3,3", "spread:a=2,2,2", "spread:a 3 → 2"},
		{"one wasted preemption", "wasted=0,0,0", "wasted=1,1,1", ""},
		{"wasted preemptions", "wasted=2,2,2", "wasted=6,6,6", "wasted 2 → 6"},
		{"declines", "declines=50,50,50", "declines=500,500,500", "declines 50 → 500"},
	} {
		t.Run(c.name, func(t *testing.T) {
			before, after := mustParseRow(t, c.before), mustParseRow(t, c.after)
			forward, err := compare(before, after)
			require.NoError(t, err)
			require.Equal(t, c.loss, strings.Join(forward.losses, ""))
			require.Empty(t, forward.gains)

			backward, err := compare(after, before)
			require.NoError(t, err)
			require.Len(t, backward.gains, len(forward.losses), "the reverse of a loss is a gain")
			require.Empty(t, backward.losses)
		})
	}
}

func TestATradeOffShowsBothSides(t *testing.T) {
	before := mustParseRow(t, "service:a=30,30,30 wait:b1=20,20,20")
	after := mustParseRow(t, "service:a=70,70,70 wait:b1=80,80,80")
	v, err := compare(before, after)
	require.NoError(t, err)
	require.Equal(t, "losses: wait:b1 20 → 80; gains: service:a 30 → 70", v.String())

	summary := summarize(map[string]verdict{"queue/sizes/0": v, "queue/sizes/1": {}, "cluster/sizes/0": {}})
	require.Equal(t, "queue/sizes: 1 of 2 workloads have a loss, and 1 a gain\nin all: 1 of 3 workloads have a loss, and 1 a gain", summary)
}

func TestMissingFiguresAreAnError(t *testing.T) {
	full := mustParseRow(t, "jobs=1,2,3 slots=1,2,3")
	for _, pair := range [][2]row{{nil, full}, {full[:1], full}, {full, full[:1]}} {
		_, err := compare(pair[0], pair[1])
		require.Error(t, err)
	}
}

func TestADamagedBaselineIsRejected(t *testing.T) {
	for text, want := range map[string]string{
		"queue/a/0 jobs=1,2":     "must have 3 values",
		"queue/a/0 jobs=1,2,NaN": "must have whole numbers",
		"=======":                "no figures",
		"queue/a/0 jobs=1,2,3\nqueue/a/0 jobs=1,2,3": "two lines",
	} {
		_, err := parseCard(text)
		require.ErrorContains(t, err, want)
	}
}

func TestTheBaselineHasExactlyTheWorkloads(t *testing.T) {
	text, err := os.ReadFile(ownBaseline)
	require.NoError(t, err)
	baseline, err := parseCard(string(text))
	require.NoError(t, err)

	const fix = "run the long test with -update"
	require.Equal(t, len(entries()), len(baseline), fix)
	require.Equal(t, strings.Fields(string(text)), strings.Fields(baseline.format(entries())), fix)
}

func TestTheCommandPlaysOneWorkload(t *testing.T) {
	require.Contains(t, entry{name: "cluster/hinted/1"}.command(), "-run 'TestScorecard/^cluster$/^hinted$/^1$'")
}

func TestFairShares(t *testing.T) {
	backlog := stream{callers: 100, cpus: 1, takes: 10}
	for name, c := range map[string]struct {
		tenants []tenant
		want    []float64
	}{
		"weights": {[]tenant{{weight: 1}, {weight: 3}}, []float64{6, 18}},
		"teams":   {[]tenant{{weight: 1, team: "x"}, {weight: 1, team: "y"}, {weight: 2, team: "y"}}, []float64{12, 4, 8}},
		"racks":   {[]tenant{{weight: 3, rack: 1}, {weight: 1}}, []float64{8, 16}},
		"quota":   {[]tenant{{weight: 1, guarantee: 16}, {weight: 1, limit: 2}, {weight: 1}}, []float64{16, 2, 6}},
	} {
		w := &workload{agents: 3, cpus: 8, racks: 3}
		for _, one := range c.tenants {
			one.streams = []stream{backlog}
			w.tenants = append(w.tenants, &one)
		}

		shares := w.fairShares()
		for i, want := range c.want {
			require.InEpsilon(t, want, shares[w.tenants[i]], 0.03, name)
		}
	}
}
