package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

const cuda = "CUDA_VISIBLE_DEVICES"

func fourGPUs(c *agent.Config) {
	c.Info.Resources = resource.MustParse("cpus:100;gpus:4")
	c.GPUs, c.Checkpoint = []string{"4", "5", "GPU-a", "7"}, true
}

func gpuTask(id msg.TaskID, gpus int) msg.TaskInfo {
	return msg.TaskInfo{ID: id, Agent: "S1", Resources: resource.MustParse(fmt.Sprint("cpus:1;gpus:", gpus)),
		Command: &msg.CommandInfo{Value: "train", Env: []msg.EnvVar{{Name: cuda, Value: "all of them"}}}}
}

// devicesOf returns the devices that an executor is told for a task.
func devicesOf(t testing.TB, i msg.TaskInfo) []string {
	var values []string
	for _, l := range i.Labels {
		if l.Key == cuda {
			values = append(values, *l.Value)
		}
	}
	if i.Command != nil {
		for _, v := range i.Command.Env {
			if v.Name == cuda {
				values = append(values, v.Value)
			}
		}
	}
	require.Len(t, values, 1, "task %s", i.ID)
	return strings.FieldsFunc(values[0], func(r rune) bool { return r == ',' })
}

// gpuHost plays the host and the executors of an agent. It knows only what executors are told.
type gpuHost struct {
	*rig
	links   msg.Link
	runs    []agent.Start
	tasks   map[msg.ContainerID][]msg.TaskInfo // delivered
	waiting map[msg.TaskID]offer.FrameworkID   // launched, and not delivered
}

// settle starts and subscribes the executors that the last step asked for.
func (h *gpuHost) settle() {
	for todo := slices.Clone(h.last.Starts); len(todo) > 0; todo = todo[1:] {
		h.runs = append(h.runs, todo[0])
		h.join(todo[0])
		todo = append(todo, h.last.Starts...)
	}
}

func (h *gpuHost) join(s agent.Start) {
	h.links++
	h.step(msg.Started{Container: s.Container})
	h.step(msg.LinkUp{Link: h.links, Peer: "x"})
	h.exec(h.links, msg.SubscribeExecutor{Framework: s.Framework.ID, Executor: s.Executor.ID, Container: s.Container, Tasks: h.tasks[s.Container]})
	for _, e := range h.last.Sends {
		if l, ok := e.Body.(msg.LaunchOnExecutor); ok {
			h.tasks[s.Container] = append(h.tasks[s.Container], l.Tasks...)
			for _, t := range l.Tasks {
				delete(h.waiting, t.ID)
			}
		}
	}
}

func (h *gpuHost) end(i int) {
	s := h.runs[i]
	h.runs = slices.Delete(h.runs, i, i+1)
	delete(h.tasks, s.Container)
	h.step(msg.Exited{Container: s.Container})
	h.settle()
}

// check requires that each running task has as many devices as gpus, and that no two share one.
func (h *gpuHost) check() {
	users := map[string]msg.TaskID{}
	for _, tasks := range h.tasks {
		for _, t := range tasks {
			devices := devicesOf(h.t, t)
			require.Equal(h.t, t.Resources.Quantity("gpus"), resource.Whole(int64(len(devices))), t.ID)
			for _, d := range devices {
				require.Contains(h.t, h.cfg.GPUs, d)
				require.Empty(h.t, users[d], "%s gets device %s, too", t.ID, d)
				users[d] = t.ID
			}
		}
	}
}

// No two tasks share a device: not with any kind of executor, not after a restart, and not if the master gives gpus away whose tasks are
// still ending. Every task gets its devices in the end.
func TestGPUsAreExclusive(t *testing.T) {
	for seed := range long.Seeds(t, 25) {
		random := rand.New(rand.NewPCG(seed, 0))
		h := &gpuHost{rig: registered(t, fourGPUs), links: execLink, tasks: map[msg.ContainerID][]msg.TaskInfo{}, waiting: map[msg.TaskID]offer.FrameworkID{}}
		for step := range 20 {
			switch n := random.IntN(10); {
			case n < 5:
				id := msg.TaskID(fmt.Sprint("t", step))
				r := msg.RunTasks{Framework: msg.FrameworkInfo{ID: offer.FrameworkID("F" + id), Checkpoint: true}, Role: "etl",
					Tasks: []msg.TaskInfo{gpuTask(id, random.IntN(4))}}
				switch random.IntN(3) {
				case 0:
					r.Executor, r.LaunchExecutor = msg.ExecutorInfo{ID: "own", Command: &msg.CommandInfo{Value: "executor"}}, true
					r.Tasks[0].Command, r.Tasks[0].Executor = nil, &r.Executor
				case 1:
					r.Executor, r.LaunchExecutor, r.Group = msg.ExecutorInfo{ID: "group", Type: msg.ExecutorDefault}, true, true
					r.Tasks = append(r.Tasks, gpuTask(id+"b", random.IntN(2)))
				}
				for _, task := range r.Tasks {
					h.waiting[task.ID] = r.Framework.ID
				}
				h.master(r)
				h.settle()
			case n < 9 && len(h.runs) > 0:
				h.end(random.IntN(len(h.runs)))
			default:
				h.restart()
				clear(h.waiting) // a restart drops them
				for _, s := range h.runs {
					h.join(s)
				}
				h.dial()
				h.advance(2e9)
				h.master(msg.AgentReregistered{Agent: "S1", PingTimeout: 1 << 50})
			}
			h.check()
			for _, s := range h.runs {
				if s.Executor.ID == "own" { // its environment has the devices of its first task
					require.ElementsMatch(t, devicesOf(t, h.tasks[s.Container][0]), devicesOf(t, msg.TaskInfo{Command: s.Executor.Command}))
				}
			}
		}
		for len(h.runs) > 0 {
			h.end(0)
			h.check()
		}
		require.Empty(t, h.waiting, "seed %d", seed)
	}
}

// A task that began before the agent knew its devices uses some of them. Later tasks do not count on these.
func TestGPUsOfOlderTasks(t *testing.T) {
	r := registered(t, fourGPUs, func(c *agent.Config) { c.GPUs = nil })
	launch := func(id msg.TaskID, gpus int) {
		r.master(msg.RunTasks{Framework: msg.FrameworkInfo{ID: "F1", Checkpoint: true}, Role: "etl", Tasks: []msg.TaskInfo{gpuTask(id, gpus)}})
	}
	launch("old", 3)
	r.step(msg.Started{Container: r.starts["old"].Container})
	r.subscribe(execLink, "old")
	r.update(execLink, "old", msg.TaskRunning, 1)
	r.restart(fourGPUs)
	r.step(msg.Started{Container: r.starts["old"].Container})
	r.subscribe(execLink, "old")
	r.dial()
	r.advance(2e9)
	r.master(msg.AgentReregistered{Agent: "S1", PingTimeout: 1 << 50})
	launch("new", 1)
	require.Equal(t, []string{"7"}, devicesOf(t, msg.TaskInfo{Command: r.starts["new"].Executor.Command}))
}

func TestBadGPUs(t *testing.T) {
	for want, devices := range map[string][]string{"name one for each": {"0"}, `device "1"`: {"0", "1", "1", "2"}, `device "2,3"`: {"0", "1", "2,3", "4"}} {
		cfg := config()
		fourGPUs(&cfg)
		cfg.GPUs = devices
		_, err := agent.New(cfg)
		require.ErrorIs(t, err, agent.ErrConfig)
		require.ErrorContains(t, err, want)
	}
}
