package host_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

func TestLogWarnsOfCallsThatWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newHangLab(t, master.Config{}, 0)
		warningsAfter := func(steps int, each time.Duration) int {
			for range steps {
				l.master.Submit("", msg.GetWeights{}, func(error) { time.Sleep(each) })
			}

			require.NoError(t, l.master.Operate(t.Context(), "", msg.GetWeights{}))
			return l.timesLogged(`level=WARN msg="calls wait long`)
		}

		require.Zero(t, warningsAfter(1, 4900*time.Millisecond))
		require.Equal(t, 1, warningsAfter(1, 7*time.Second))
		require.Equal(t, 1, l.timesLogged("waited=7s"))
		require.Equal(t, 1, warningsAfter(1, 59*time.Second), "at most once a minute")
		require.Equal(t, 2, warningsAfter(50, 100*time.Millisecond), "short steps add up")
	})
}

func TestLogNamesTheStoreThatHangs(t *testing.T) {
	for store, write := range map[string]func(*hangLab, time.Duration){
		"checkpoint": func(l *hangLab, d time.Duration) {
			l.disk.saves <- d
			l.launch("warm")
		},
		`"work directory"`: func(l *hangLab, d time.Duration) {
			l.disk.sandboxes <- d
			l.launch(msg.ExecutorID(d.String()))
		},
		"registry": func(l *hangLab, d time.Duration) {
			l.registry.commits <- d
			l.master.Submit("", msg.UpdateWeights{Weights: []role.Weight{{Role: "r", Weight: d.Seconds()}}}, func(error) {})
		},
	} {
		t.Run(store, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newHangLab(t, master.Config{}, 0)
				write(l, 4*time.Second)
				time.Sleep(10 * time.Second)
				require.Zero(t, l.timesLogged("store="))

				write(l, 15*time.Second)
				time.Sleep(6 * time.Second)
				require.Equal(t, 1, l.timesLogged(`level=WARN msg="a write hangs`))
				require.Equal(t, 1, l.timesLogged("store="+store))

				time.Sleep(10 * time.Second)
				require.Equal(t, 1, l.timesLogged("store="+store+" waited=15s"))
			})
		})
	}
}
