package batch

import offer "github.com/proffer-go/proffer/offer"
import framework "github.com/proffer-go/proffer/offer/framework"
import msg "github.com/proffer-go/proffer/offer/msg"
import queue "github.com/proffer-go/proffer/offer/queue"
import resource "github.com/proffer-go/proffer/resource"
import time "time"

type Config struct {
	Now                func() offer.Time
	Ended              func(id queue.JobID, last msg.TaskStatus)
	Queue              queue.Config
	AtMostOnce         bool
	AwaitUnreachable   time.Duration
	AwaitUnreachableOf func(queue.JobID) time.Duration
	StoredLaunches     bool
	Launch             func(id queue.JobID, task *msg.TaskInfo, on msg.Offer)
	LaunchMembers      func(id queue.JobID, tasks []msg.TaskInfo, on []msg.Offer)
	MemberEnded        func(id queue.JobID, member int, last msg.TaskStatus)
	Returned           func(id queue.JobID, last msg.TaskStatus, avoids []offer.AgentID)
}

var ErrConfig error

func New(cfg Config) (*Scheduler, error) { panic(0) }

func OnAgent(id offer.AgentID) offer.Constraint { panic(0) }

func Port(n uint16) resource.Resources { panic(0) }

type Scheduler struct {
	framework.NopScheduler
	_ [0]func()
}

func (*Scheduler) Submit(j queue.Job, task msg.TaskInfo) error { panic(0) }

func (*Scheduler) Resume(j queue.Job, task msg.TaskInfo, last msg.TaskStatus) error { panic(0) }

func (*Scheduler) ResumeMembers(j queue.Job, task msg.TaskInfo, last []msg.TaskStatus) error {
	panic(0)
}

func (*Scheduler) Cancel(id queue.JobID) error { panic(0) }

func (*Scheduler) Explain(id queue.JobID) string { panic(0) }

func (*Scheduler) Why(id queue.JobID) queue.Reason { panic(0) }

func (*Scheduler) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) { panic(0) }

func (*Scheduler) Reregistered(d framework.Driver, _ msg.MasterInfo) { panic(0) }

func (*Scheduler) Disconnected(framework.Driver) { panic(0) }

func (*Scheduler) Error(framework.Driver, error) { panic(0) }

func (*Scheduler) ResourceOffers(d framework.Driver, offers []msg.Offer) { panic(0) }

func (*Scheduler) OfferRescinded(_ framework.Driver, id msg.OfferID) { panic(0) }

func (*Scheduler) StatusUpdate(d framework.Driver, t msg.TaskStatus) { panic(0) }

func (*Scheduler) AgentLost(_ framework.Driver, id offer.AgentID) { panic(0) }

func (*Scheduler) ExecutorLost(_ framework.Driver, e msg.ExecutorRef, _ int) { panic(0) }
