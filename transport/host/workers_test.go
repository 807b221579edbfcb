package host_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
)

var untilKilled = host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
	<-ctx.Done()
	return nil, nil
})

func functionsNamed(keys ...string) host.Executors {
	executors := host.Executors{}
	for _, key := range keys {
		executors[key] = untilKilled
	}
	return executors
}

// onLaunch is an executor that only handles launches.
type onLaunch struct {
	framework.NopExecutor
	f func(framework.ExecutorDriver, msg.TaskID)
}

func (e onLaunch) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) { e.f(d, t.ID) }
func (e onLaunch) start(host.StartInfo) framework.Executor               { return e }

func TestOnlyACrashLooksLikeOne(t *testing.T) {
	type scene struct {
		*farm
		node  *host.AgentNode
		id    offer.AgentID
		store host.Option
	}
	operate := func(s scene, call msg.OperatorCall) { require.NoError(s.t, s.master.Operate(s.t.Context(), "", call)) }

	for name, happen := range map[string]func(scene){
		"crash and restart": func(s scene) {
			s.node.Close()
			s.worker("w", nil, s.store)
		},
		"crash and a new agent": func(s scene) {
			s.node.Close()
			s.worker("w", nil)
		},
		"crash for good": func(s scene) { s.node.Close() },
		"stop":           func(s scene) { s.node.Stop() },
		"stop during a launch": func(s scene) {
			s.node.Stop()
			s.launch(callOf("polite", "late"))
		},
		"gone": func(s scene) { operate(s, msg.MarkAgentGone{Agent: s.id}) },
		"drain and power off": func(s scene) {
			operate(s, msg.DrainAgent{Agent: s.id})
			time.Sleep(time.Second)
			s.node.Close()
		},
	} {
		for _, checkpoint := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", checkpoint ", checkpoint), func(t *testing.T) {
				onFarm(t, msg.FrameworkInfo{Checkpoint: checkpoint}, func(t *testing.T, f *farm) {
					executors := host.Executors{
						"polite": untilKilled,
						"mute":   onLaunch{f: func(framework.ExecutorDriver, msg.TaskID) {}}.start,
						"deaf": host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
							<-t.Context().Done()
							return nil, nil
						}),
					}
					s := scene{farm: f, store: host.WithCheckpoint(agent.NewMemory())}
					s.node = f.worker("w", executors, s.store)
					s.id = f.launch(callOf("polite", "polite"), callOf("mute", "mute"), callOf("deaf", "deaf"))
					require.Equal(t, msg.TaskRunning, f.status("deaf").State)

					happen(s)
					time.Sleep(100 * time.Second)

					for _, id := range []msg.TaskID{"polite", "mute", "deaf"} {
						last := f.status(id)
						require.True(t, last.State.Terminal(), "%s: %+v", id, last)
						require.Equal(t, strings.HasPrefix(name, "crash"), taskmeta.MayHaveCrashed(last), "%+v", last)
					}
					require.False(t, taskmeta.MayHaveCrashed(f.status("late")))
				})
			})
		}
	}
}

func TestTakenExecutorIDsAreLabelledAndFreedAgain(t *testing.T) {
	onFarm(t, msg.FrameworkInfo{}, func(t *testing.T, f *farm) {
		command := func(id msg.TaskID) msg.TaskInfo {
			return msg.TaskInfo{ID: id, Command: &msg.CommandInfo{Value: "true"}}
		}
		commandDriver := make(chan framework.ExecutorDriver, 1)
		executors := functionsNamed("mail", "backup")
		executors[""] = onLaunch{f: func(d framework.ExecutorDriver, _ msg.TaskID) { commandDriver <- d }}.start
		f.worker("w", executors)

		odd := callOf("mail", "odd")
		odd.Executor.ShutdownGrace = time.Minute
		f.launch(callOf("mail", "plain"), odd, command("mail"), command("backup"), callOf("backup", "first"), callOf("backup", "second"))

		for _, id := range []msg.TaskID{"odd", "mail", "first", "second"} {
			last := f.status(id)
			require.True(t, taskmeta.HasLabel(last.Labels, taskmeta.ExecutorTakenLabel), "%s: %+v", id, last)
			require.True(t, last.NeverStarted(msg.TaskHistory{}), "%+v", last)
		}

		(<-commandDriver).Stop()
		time.Sleep(time.Second)
		f.launch(callOf("backup", "third"))
		require.Equal(t, msg.TaskRunning, f.status("third").State)
	})
}

// The executor sends no update at all, so only its host can tell which tasks it has got.
func TestTaskThatMissesItsExecutorHasNeverStarted(t *testing.T) {
	outcomes := map[string]bool{}
	for lead := -3500 * time.Microsecond; lead < 5*time.Millisecond; lead += time.Millisecond {
		onFarm(t, msg.FrameworkInfo{}, func(t *testing.T, f *farm) {
			var started sync.Map
			exit := time.Now().Add(10 * time.Second)
			f.worker("w", host.Executors{"f": onLaunch{f: func(d framework.ExecutorDriver, id msg.TaskID) {
				started.Store(id, true)
				time.AfterFunc(time.Until(exit), func() { d.Stop() })
			}}.start})

			f.launch(callOf("f", "first"))
			time.Sleep(time.Until(exit) - lead)
			f.launch(callOf("f", "second"))

			for _, id := range []msg.TaskID{"first", "second"} {
				last := f.status(id)
				_, ran := started.Load(id)
				require.Equal(t, !ran, last.NeverStarted(msg.TaskHistory{}), "%v before the exit: %+v", lead, last)
				outcomes[fmt.Sprint(last.State, " ", ran)] = true
			}
		})
	}
	require.Len(t, outcomes, 3, "it ran, was on its way to the executor, or came too late")
}

func TestBadFunctionsLeaveTheirNeighboursAlone(t *testing.T) {
	onFarm(t, msg.FrameworkInfo{Checkpoint: true}, func(t *testing.T, f *farm) {
		garbage := strings.Repeat("\xffa", 50_000)
		f.worker("w", host.Executors{"f": host.Func(func(_ context.Context, task msg.TaskInfo) ([]byte, error) {
			switch task.ID {
			case "error":
				return nil, errors.New(garbage)
			case "panic":
				panic(garbage)
			}
			<-t.Context().Done()
			return nil, nil
		})}, host.WithCheckpoint(agent.NewMemory()))

		overdue := callOf("f", "overdue")
		overdue.MaxCompletion = time.Second
		on := f.launch(callOf("f", "good"), callOf("f", "error"), callOf("f", "panic"), callOf("f", "deaf"), overdue)
		require.Equal(t, msg.TaskFailed, f.status("error").State)
		require.Equal(t, msg.TaskFailed, f.status("panic").State)

		require.NoError(t, f.driver.Kill("deaf", on, msg.KillPolicy{}))
		time.Sleep(5 * time.Minute)
		require.Equal(t, msg.TaskRunning, f.status("good").State)
	})
}

func TestStandingFollowsTheFunctionsOfWorkers(t *testing.T) {
	onFarm(t, msg.FrameworkInfo{}, func(t *testing.T, f *farm) {
		require.Zero(t, f.standing())

		store := host.WithCheckpoint(agent.NewMemory())
		w := f.worker("w", functionsNamed("", "mail"), store)
		require.Equal(t, msg.Standing{Workers: 1, AnyFunction: true}, f.standing())

		restart := func(keys ...string) msg.Standing {
			w.Close()
			w = f.worker("w", functionsNamed(keys...), store)
			return f.standing()
		}

		odd := []string{"a b", "a+b", "a;b:c", "\xff", "\u200b", "größe", strings.Repeat("x", 70_000)}
		require.Len(t, restart(odd...).Functions, len(odd))

		var many []string
		for i := range 1024 {
			many = append(many, fmt.Sprintf("%064d", i))
		}
		require.Len(t, restart(many[1:]...).Functions, 1023)
		require.Equal(t, msg.Standing{Workers: 1, AnyFunction: true}, restart(many...))

		resize := []string{"proffer/function/resize"}
		require.Equal(t, msg.Standing{Workers: 1, Functions: resize, Lacking: []int{0}}, restart("resize"))

		w.Close()
		require.Equal(t, msg.Standing{Functions: resize}, f.standing(), "disconnected")

		f.master.Close()
		f.startMaster()
		time.Sleep(time.Minute)
		require.Equal(t, msg.Standing{Functions: resize, AwaitedAgents: 1}, f.standing(), "awaited")

		time.Sleep(10 * time.Minute)
		require.Equal(t, msg.Standing{Functions: resize}, f.standing(), "unreachable")

		restart("resize")
		w.Stop()
		require.Zero(t, f.standing())
	})
}

func TestStandingNamesTheLimitThatBarsARole(t *testing.T) {
	onFarm(t, msg.FrameworkInfo{}, func(t *testing.T, f *farm) {
		limit := func(r role.Name, text string) []msg.RoleAtLimit {
			c, err := quota.Parse(string(r), "", text)
			require.NoError(t, err)
			require.NoError(t, f.master.Operate(t.Context(), "", msg.UpdateQuota{Configs: []quota.Config{c}, Force: true}))
			return []msg.RoleAtLimit{{Role: "team/ann", Limited: r, Limit: c.Limits}}
		}
		waiting := func(members int) {
			shape := offer.Shape{Unit: resource.MustParse("cpus:1").Quantities(), Count: members, Members: members}
			require.NoError(t, f.driver.SetHint("team/ann", &offer.Hint{Shapes: []offer.Shape{shape}}))
		}

		w := f.worker("w", functionsNamed("f"))
		on := f.launch(callOf("f", "one"), callOf("f", "two"))
		time.Sleep(time.Second)
		ofTeam := limit("team", "cpus:2")
		require.Empty(t, f.standing().AtLimit, "nothing waits")

		f.mu.Lock()
		sent := len(f.standings)
		f.mu.Unlock()
		require.Equal(t, 2, sent, "for the subscription and the worker, and none for tasks")

		waiting(1)
		require.Equal(t, ofTeam, f.standing().AtLimit)

		require.NoError(t, f.driver.Kill("two", on, msg.KillPolicy{}))
		require.Empty(t, f.standing().AtLimit)

		waiting(2)
		require.Equal(t, ofTeam, f.standing().AtLimit, "a gang")

		own := limit("team/ann", "cpus:0")
		require.Equal(t, own, f.standing().AtLimit)

		limit("team/ann", "")
		w.Close()
		f.master.Close()
		f.startMaster()
		time.Sleep(10 * time.Second)
		ofTeam[0].AwaitsAgents = true
		require.Equal(t, ofTeam, f.standing().AtLimit)

		time.Sleep(20 * time.Second)
		require.Empty(t, f.standing().AtLimit)
	})
}
