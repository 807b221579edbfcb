package queue

import offer "github.com/proffer-go/proffer/offer"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import quota "github.com/proffer-go/proffer/role/quota"
import time "time"

type AgentStatus struct {
	Agent     offer.AgentSpec
	Used      resource.Quantities
	Idle      bool
	IdleSince offer.Time
}

const AwaitsStop Cause = 14

const Backfill Behind = 0

type Batch struct {
	Start []Start
	Lost  []Lost
	Stop  []Stop
}

type Behind uint8

const BeingStopped Cause = 2

type Cause uint8

func (Cause) String() string { panic(0) }

type Config struct {
	Weights  []role.Weight
	Quota    []quota.Config
	Fill     Fill
	Behind   Behind
	MaxJobs  int
	MaxRoles int
	Share    func(held resource.Quantities, total resource.Quantities) float64
	Reclaim  Reclaim
	MinRun   time.Duration
	HalfLife time.Duration
	Pull     bool
}

var ErrConfig error

var ErrInconsistent error

var ErrJob error

var ErrJobExists error

var ErrNotRunning error

var ErrOldAttempt error

var ErrTooMany error

var ErrUnknownJob error

const Excluded Cause = 6

type Fill uint8

const ForGuarantees Reclaim = 1

const ForPriority Reclaim = 4

const ForShares Reclaim = 2

const Guarantee Cause = 11

const InLine Cause = 13

const Inactive Cause = 5

type Job struct {
	ID          JobID
	Role        role.Name
	Needs       resource.Resources
	Count       int
	Takes       time.Duration
	Priority    int
	Constraints []offer.ConstraintGroup
	GPUShare    float64
	Protected   bool
	Prefer      []offer.ConstraintGroup
	Key         string
	KeyLimit    int
	Hold        bool
	Hosts       []offer.AgentID "json:\",omitempty\""
	Apart       bool            "json:\",omitempty\""
	Data        any             "json:\"-\""
}

type JobID string

const KeptRoom Cause = 12

const KeyBusy Cause = 16

const LeastWaste Fill = 2

const Limit Cause = 10

type Lost struct{ Job JobID }

const Maintenance Cause = 9

func New(cfg Config) (*Queue, error) { panic(0) }

const NextPoll Cause = 3

const NoAgents Cause = 4

type NoStop uint8

func (NoStop) String() string { panic(0) }

const NotAsked Cause = 17

const NotEnough NoStop = 4

const NotEntitled NoStop = 1

const NotKnown Cause = 0

const OnHold Cause = 15

const Pack Fill = 0

const Pass Behind = 2

type PastUse struct {
	Role  role.Name "json:\"role\""
	Share float64   "json:\"share\""
}

type Queue struct {
	cluster
	roles
	lines
	runs
	_ [0]func()
}

func (*Queue) AddAgent(now offer.Time, s offer.AgentSpec) error { panic(0) }

func (*Queue) UpdateAgent(now offer.Time, id offer.AgentID, total resource.Resources) error { panic(0) }

func (*Queue) SetAgentActive(now offer.Time, id offer.AgentID, on bool) error { panic(0) }

func (*Queue) SetAttributes(now offer.Time, id offer.AgentID, attributes resource.Attributes) error {
	panic(0)
}

func (*Queue) SetWindow(now offer.Time, id offer.AgentID, w offer.Window) error { panic(0) }

func (*Queue) RemoveAgent(now offer.Time, id offer.AgentID) error { panic(0) }

func (*Queue) Roles() []RoleStatus { panic(0) }

func (*Queue) Check() error { panic(0) }

func (*Queue) Why(id JobID) Reason { panic(0) }

func (*Queue) Explain(id JobID) string { panic(0) }

func (*Queue) Fork() *Queue { panic(0) }

func (*Queue) AgentsNeeded(kinds ...offer.AgentSpec) []int { panic(0) }

func (*Queue) PastUse(now offer.Time) []PastUse { panic(0) }

func (*Queue) SetPastUse(now offer.Time, list ...PastUse) error { panic(0) }

func (*Queue) Poll(now offer.Time, out *Batch) { panic(0) }

func (*Queue) NextDeadline() (offer.Time, bool) { panic(0) }

func (*Queue) Ask(now offer.Time, id offer.AgentID, members int) error { panic(0) }

func (*Queue) Submit(now offer.Time, j Job) error { panic(0) }

func (*Queue) Finish(now offer.Time, id JobID) error { panic(0) }

func (*Queue) Requeue(now offer.Time, id JobID) error { panic(0) }

func (*Queue) FinishAttempt(now offer.Time, id JobID, attempt int) error { panic(0) }

func (*Queue) RequeueAttempt(now offer.Time, id JobID, attempt int) error { panic(0) }

func (*Queue) Cancel(now offer.Time, id JobID) error { panic(0) }

func (*Queue) Held(r role.Name) resource.Quantities { panic(0) }

func (*Queue) Counts() (waiting int, running int) { panic(0) }

func (*Queue) SetQuota(now offer.Time, cs ...quota.Config) error { panic(0) }

func (*Queue) Restore(now offer.Time, since offer.Time, j Job, on ...offer.AgentID) error { panic(0) }

func (*Queue) RestoreStatus(now offer.Time, s Status) error { panic(0) }

func (*Queue) SetWeights(now offer.Time, ws ...role.Weight) error { panic(0) }

func (*Queue) Order() []role.Name { panic(0) }

func (*Queue) Status(id JobID) (Status, bool) { panic(0) }

func (*Queue) Jobs() []Status { panic(0) }

func (*Queue) Agents() []AgentStatus { panic(0) }

func (*Queue) Update(now offer.Time, j Job) error { panic(0) }

type Reason struct {
	Cause    Cause
	Never    bool
	Resource string
	Role     role.Name
	Job      JobID
	NoStop   NoStop
}

type Reclaim uint8

type RoleStatus struct {
	Role    role.Name
	Waiting int
	Running int
	Held    resource.Quantities
	Wanted  resource.Quantities
	Share   float64
	Oldest  offer.Time
}

const Running State = 1

const Runs Cause = 1

const Spread Fill = 1

type Start struct {
	Job        JobID
	On         []offer.AgentID
	Attempt    int
	Devices    [][]int
	Data       any "json:\"-\""
	Member     int
	Submission uint64
}

type State uint8

func (State) String() string { panic(0) }

type Status struct {
	Job       Job
	State     State
	Attempt   int
	On        []offer.AgentID
	Devices   [][]int
	Submitted offer.Time
	Started   offer.Time
	For       JobID
	Number    int64
	Lost      time.Duration
	YieldedTo []JobID
	Reserved  map[offer.AgentID]resource.Resources
}

type Stop struct {
	Job     JobID
	For     JobID
	Attempt int
}

const Stopping State = 2

const TooFull Cause = 8

const TooSmall Cause = 7

const VictimsProtected NoStop = 2

const VictimsTooYoung NoStop = 3

const Wait Behind = 1

const Waiting State = 0

type cluster struct{ _ [0]func() }

type roles struct{ _ [0]func() }

type lines struct{ _ [0]func() }

type runs struct{ _ [0]func() }
