package queue

import offer "github.com/proffer-go/proffer/offer"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import quota "github.com/proffer-go/proffer/role/quota"
import time "time"

const Backfill Behind = 0

type Batch struct {
	Start []Start
	Lost  []Lost
}

type Behind uint8

type Config struct {
	Weights  []role.Weight
	Quota    []quota.Config
	Fill     Fill
	Behind   Behind
	MaxJobs  int
	MaxRoles int
}

var ErrConfig error

var ErrInconsistent error

var ErrJob error

var ErrJobExists error

var ErrNotRunning error

var ErrTooMany error

var ErrUnknownJob error

type Fill uint8

type Job struct {
	ID          JobID
	Role        role.Name
	Needs       resource.Resources
	Count       int
	Takes       time.Duration
	Priority    int
	Constraints []offer.ConstraintGroup
}

type JobID string

type Lost struct{ Job JobID }

func New(cfg Config) (*Queue, error) { panic(0) }

const Pack Fill = 0

const Pass Behind = 2

type Queue struct{ _ [0]func() }

func (*Queue) AddAgent(now offer.Time, s offer.AgentSpec) error { panic(0) }

func (*Queue) UpdateAgent(now offer.Time, id offer.AgentID, total resource.Resources) error { panic(0) }

func (*Queue) SetAgentActive(now offer.Time, id offer.AgentID, on bool) error { panic(0) }

func (*Queue) RemoveAgent(now offer.Time, id offer.AgentID) error { panic(0) }

func (*Queue) Check() error { panic(0) }

func (*Queue) Explain(id JobID) string { panic(0) }

func (*Queue) Order() []role.Name { panic(0) }

func (*Queue) Fork() *Queue { panic(0) }

func (*Queue) SetWeights(now offer.Time, ws ...role.Weight) error { panic(0) }

func (*Queue) SetQuota(now offer.Time, cs ...quota.Config) error { panic(0) }

func (*Queue) Submit(now offer.Time, j Job) error { panic(0) }

func (*Queue) Finish(now offer.Time, id JobID) error { panic(0) }

func (*Queue) Requeue(now offer.Time, id JobID) error { panic(0) }

func (*Queue) Cancel(now offer.Time, id JobID) error { panic(0) }

func (*Queue) Restore(now offer.Time, since offer.Time, j Job, on ...offer.AgentID) error { panic(0) }

func (*Queue) Poll(now offer.Time, out *Batch) { panic(0) }

func (*Queue) NextDeadline() (offer.Time, bool) { panic(0) }

func (*Queue) Held(r role.Name) resource.Quantities { panic(0) }

func (*Queue) Counts() (waiting int, running int) { panic(0) }

const Spread Fill = 1

type Start struct {
	Job JobID
	On  []offer.AgentID
}

const Wait Behind = 1
