package pool

import context "context"
import offer "github.com/proffer-go/proffer/offer"
import queue "github.com/proffer-go/proffer/offer/queue"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import quota "github.com/proffer-go/proffer/role/quota"

var ErrAgentRemoved error

func New(cfg queue.Config) (*Pool, error) { panic(0) }

type Pool struct{ _ [0]func() }

func (*Pool) AddAgent(s offer.AgentSpec) error { panic(0) }

func (*Pool) RemoveAgent(id offer.AgentID) error { panic(0) }

func (*Pool) UpdateAgent(id offer.AgentID, total resource.Resources) error { panic(0) }

func (*Pool) SetAttributes(id offer.AgentID, attributes resource.Attributes) error { panic(0) }

func (*Pool) SetAgentActive(id offer.AgentID, on bool) error { panic(0) }

func (*Pool) SetWindow(id offer.AgentID, w offer.Window) error { panic(0) }

func (*Pool) Agents() []queue.AgentStatus { panic(0) }

func (*Pool) AgentsNeeded(kinds ...offer.AgentSpec) []int { panic(0) }

func (*Pool) Finish(s queue.Start) error { panic(0) }

func (*Pool) Requeue(s queue.Start) error { panic(0) }

func (*Pool) Context(s queue.Start) context.Context { panic(0) }

func (*Pool) Do(ctx context.Context, j queue.Job, f func(ctx context.Context, s queue.Start) error) error {
	panic(0)
}

func (*Pool) Submit(j queue.Job) error { panic(0) }

func (*Pool) Update(j queue.Job) error { panic(0) }

func (*Pool) Cancel(id queue.JobID) error { panic(0) }

func (*Pool) RestoreStatus(list ...queue.Status) error { panic(0) }

func (*Pool) Next(ctx context.Context, id offer.AgentID) (queue.Start, error) { panic(0) }

func (*Pool) Wait(ctx context.Context, id queue.JobID) (queue.Start, error) { panic(0) }

func (*Pool) SetWeights(ws ...role.Weight) error { panic(0) }

func (*Pool) SetQuota(cs ...quota.Config) error { panic(0) }

func (*Pool) SetPastUse(us ...queue.PastUse) error { panic(0) }

func (*Pool) PastUse() []queue.PastUse { panic(0) }

func (*Pool) Held(r role.Name) resource.Quantities { panic(0) }

func (*Pool) Explain(id queue.JobID) string { panic(0) }

func (*Pool) Why(id queue.JobID) queue.Reason { panic(0) }

func (*Pool) Jobs() []queue.Status { panic(0) }

func (*Pool) Roles() []queue.RoleStatus { panic(0) }

type StopError struct{ For queue.JobID }

func (StopError) Error() string { panic(0) }
