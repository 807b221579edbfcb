package runs

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

func after(ids ...string) After { return After{Success: ids} }

func TestAHeldRunDelaysNothing(t *testing.T) {
	w, started := calmWorld(t, 2)
	first := w.submit("bob", job("first", 1, 1))
	held := w.submit("ann", job("held", 1, 2), after(first))
	w.submit("ann", job("later", 1, 1))
	w.Advance(5 * time.Second)
	require.Equal(t, []string{"first.1", "later.1"}, *started)
	require.Equal(t, "it starts after the success of r1", w.report("ann", held).Reason)
	w.Advance(time.Minute)
	require.Equal(t, Succeeded, w.report("ann", held).State)
	w.submit("ann", job("at once", 1, 1), after(first, held))
	w.Advance(2 * time.Second)
	require.Len(t, *started, 4)
}

func TestTheVerdictOutlivesTheRun(t *testing.T) {
	w, _ := calmWorld(t, 2)
	short, never := w.submit("ann", job("short", 1, 1)), w.submit("ann", job("never", 1, 9))
	id := w.submit("ann", job("last", 1, 1), After{Success: []string{short}, End: []string{never}})
	w.Advance(time.Minute)
	w.skip(keepEnded)
	require.NotContains(t, w.data, "run/1")
	w.restart()
	require.Equal(t, "it starts after the end of r2", w.report("ann", id).Reason)
	w.kill("ann", never)
	w.Advance(time.Minute)
	require.Equal(t, Succeeded, w.report("ann", id).State)
}

func TestAMissingRunIsNoSuccess(t *testing.T) {
	w, _ := calmWorld(t, 2)
	id := w.submit("ann", job("last", 1, 1), after(w.submit("ann", job("never", 1, 9))))
	w.crash()
	delete(w.data, "run/1")
	w.start()
	require.Equal(t, "r2: it did not start, because r1 is not stored any more", w.report("ann", id).Lines[0])
}

func TestAFailureEndsALongChain(t *testing.T) {
	length := long.Or(t, 10_000, 100)
	w, started := calmWorld(t, 1)
	w.submit("ann", job("first", 1, 9))
	for id := 1; id <= length; id++ {
		w.service.serve(w.submitting("ann", job("next", 1, 1), after(nameOf(id))), func(_ any, err error) { require.NoError(t, err) })
	}
	w.Advance(time.Second)
	writes := w.writes
	w.kill("ann", "r1")
	w.Advance(time.Second)
	require.Equal(t, 2, w.writes-writes)
	w.restart()
	r := w.report("ann", nameOf(length+1))
	require.Equal(t, []any{Failed, 1, Counts{Skipped: 1}}, []any{r.State, r.Status, r.Commands})
	require.Equal(t, r.ID+": it did not start, because it needs "+nameOf(length)+", which did not start because r1 was killed", r.Lines[0])
	require.Empty(t, *started)
	_, err := w.retry("ann", r.ID, Changes{})
	require.ErrorContains(t, err, "retry r1 first")
	_, err = w.ask(w.submitting("ann", job("wide", 1, 1), after(slices.Repeat([]string{"r1"}, MaxAfter+1)...)))
	require.Equal(t, http.StatusBadRequest, codeOf(err))
}

func TestARetryWaitsForTheNewestRetries(t *testing.T) {
	w, _ := calmWorld(t, 3)
	retried := func(id string) string {
		again, err := w.retry("ann", id, Changes{})
		require.NoError(t, err)
		return again
	}
	a, b, done := w.submit("ann", job("a", 1, 9)), w.submit("ann", job("b", 1, 9)), w.submit("ann", job("done", 1, 1))
	id := w.submit("ann", job("last", 1, 1), after(a, b, done))
	w.Advance(time.Minute)
	w.kill("ann", a)
	second := retried(a)
	w.kill("ann", second)
	_, err := w.retry("ann", id, Changes{})
	require.ErrorContains(t, err, "retry "+second+" first")
	third := retried(second)
	w.restart()
	require.Equal(t, "it starts after the success of "+b+", "+third, w.report("ann", retried(id)).Reason)
}
