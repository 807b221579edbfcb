package browsertest

import (
	"context"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func confirm(t *testing.T, ctx context.Context) {
	t.Helper()
	click(t, ctx, "Set this")
	click(t, ctx, "Change the cluster")
}

func TestGuaranteeLeavesTheLimit(t *testing.T) {
	url := threeAgents(t)
	finish(t, url, "quota", "--limit", "cpus:6", "web")
	ctx := visit(t, url+"/#whatif?change=quota")

	enter(t, ctx, "[name=role]", "web")
	enter(t, ctx, "[name=guarantee]", "cpus:2\r")
	confirm(t, ctx)
	showsView(t, ctx, "overview")
	require.Regexp(t, `cpus:2\s+cpus:6`, finish(t, url, "quota", "web"))

	goTo(t, ctx, "whatif", "change=quota")
	enter(t, ctx, "[name=role]", "web")
	hasValue(t, ctx, "[name=guarantee]", "cpus:2")
	hasValue(t, ctx, "[name=limit]", "cpus:6")

	enter(t, ctx, "[name=limit]", "\r")
	shows(t, ctx, "Limit: from cpus:6 to none")
	confirm(t, ctx)
	showsView(t, ctx, "overview")
	require.NotContains(t, finish(t, url, "quota", "web"), "cpus:6")
}

func TestAmountsAreThoseOfTheCommand(t *testing.T) {
	url := threeAgents(t)
	ctx := visit(t, url+"/#whatif?change=quota")

	enter(t, ctx, "[name=role]", "web")
	enter(t, ctx, "[name=limit]", "memory:4\r")
	shows(t, ctx, `so write "mem"`)

	enter(t, ctx, "[name=limit]", "seats:4\r")
	shows(t, ctx, `no agent has a resource named "seats"`)

	enter(t, ctx, "[name=limit]", "cpus:0.5;mem:4Gi\r")
	confirm(t, ctx)
	showsView(t, ctx, "overview")
	require.Contains(t, finish(t, url, "quota", "web"), "cpus:0.5;mem:4096")

	goTo(t, ctx, "tasks", "limit=5000")
}

func TestChangeThatFailsIsShown(t *testing.T) {
	master := startMaster(t)
	ctx := visit(t, master.url+"/#whatif?change=weight&role=web&weight=3")
	shows(t, ctx, "Set this weight")

	finish(t, master.url, "weight", "web", "2")
	confirm(t, ctx)
	shows(t, ctx, "Nothing was changed, because somebody has changed web")
	shows(t, ctx, "Weight: from 2 to 3")

	master.stop(t)
	confirm(t, ctx)
	shows(t, ctx, "Nothing was changed. The master does not answer.")
}

func TestWhatIfOnAFullCluster(t *testing.T) {
	url := threeAgents(t)
	backlog(t, url, "a")
	backlog(t, url, "b")
	ctx := visit(t, url)
	shows(t, ctx, "12 of 12 used")
	rowMatches(t, ctx, "b", `%\s+50 %`)

	goTo(t, ctx, "whatif", "change=weight&role=a&weight=3")
	rowMatches(t, ctx, "a", `50 %\s+6 CPUs.*75 %\s+9 CPUs`)

	goTo(t, ctx, "whatif", "change=quota&role=b&guarantee=cpus:10")
	rowMatches(t, ctx, "a", `50 %.*17 %\s+2 CPUs`)

	goTo(t, ctx, "whatif", "change=loss&agent=S1")
	rowMatches(t, ctx, "a", `6 CPUs.*4 CPUs`)
	shows(t, ctx, "has 4 tasks and 0 volumes")

	goTo(t, ctx, "whatif", "change=agent&resources=cpus:4%3Bmem:8Gi")
	rowMatches(t, ctx, "a", `6 CPUs.*8 CPUs`)

	goTo(t, ctx, "whatif", "change=weight&role=aa&weight=3")
	shows(t, ctx, "There is no role aa")
}

func TestAnswerBelongsToTheForm(t *testing.T) {
	ctx := visit(t, threeAgents(t)+"/#whatif?change=weight&role=web&weight=3")
	matches(t, ctx, "main", `This answer is [1-9]\d* s old`)

	enter(t, ctx, "[name=weight]", "heavy")
	require.NotContains(t, text(t, ctx), "Set this weight")

	do(t, ctx, chromedp.KeyEvent("\r"))
	shows(t, ctx, "is no weight")
	require.NotContains(t, text(t, ctx), "Set this weight")

	ask[any](t, ctx, "history.back()")
	hasValue(t, ctx, "[name=weight]", "3")
	shows(t, ctx, "Weight: from 1 to 3")
}
