package workload

import context "context"
import queue "github.com/proffer-go/proffer/offer/queue"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import io "io"
import time "time"

var ErrProcessors error

var ErrTrace error

type Job struct {
	Number    int64
	Submitted time.Duration
	Ran       time.Duration
	Asked     time.Duration
	Count     int
	User      int64
	Group     int64
	Queue     int64
}

type Options struct {
	Agents    int
	Resources resource.Resources
	Queue     queue.Config
	Role      func(Job) role.Name
	Progress  func(done int, jobs int)
	Started   func(Start)
}

func Read(r io.Reader) (*Trace, error) { panic(0) }

func Replay(ctx context.Context, t *Trace, o Options) (*Result, error) { panic(0) }

type Result struct {
	Jobs            int                   "json:\"jobs\""
	MeanWait        float64               "json:\"mean_wait_s\""
	LongestWait     float64               "json:\"longest_wait_s\""
	BoundedSlowdown float64               "json:\"bounded_slowdown\""
	Utilisation     float64               "json:\"utilisation\""
	CPUs            float64               "json:\"cpus\""
	Roles           map[role.Name]float64 "json:\"roles\""
	Skipped         int                   "json:\"skipped,omitempty\""
	NeverStarted    int                   "json:\"never_started,omitempty\""
}

type Start struct {
	Job  Job
	Role role.Name
	At   time.Duration
	Runs time.Duration
}

type Trace struct {
	Processors int
	Jobs       []Job
	Skipped    int
}
