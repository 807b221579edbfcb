package offer

import drf "github.com/proffer-go/proffer/drf"
import reservation "github.com/proffer-go/proffer/reservation"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"
import quota "github.com/proffer-go/proffer/role/quota"
import iter "iter"
import time "time"

type Accept struct {
	Offers []OfferID          "json:\"offers\""
	Ops    Operations         "json:\"operations,omitempty\""
	Used   resource.Resources "json:\"used\""
	Filter Filter             "json:\"filter\""
}

func (Accept) do(a *Allocator, now Time) error { panic(0) }

const Accepted Answer = 1

type AddAgent struct {
	Agent AgentSpec "json:\"agent\""
}

func (AddAgent) do(a *Allocator, now Time) error { panic(0) }

type AddFramework struct {
	Framework FrameworkSpec "json:\"framework\""
}

func (AddFramework) do(a *Allocator, now Time) error { panic(0) }

type Agent struct{ _ struct{} }

func (Agent) ID() AgentID { panic(0) }

func (Agent) Hostname() string { panic(0) }

func (Agent) Total() resource.Resources { panic(0) }

func (Agent) Free() resource.Resources { panic(0) }

func (Agent) Attributes() resource.Attributes { panic(0) }

type AgentID string

type AgentReport struct {
	ID        AgentID
	Active    bool
	Total     resource.Resources
	Free      resource.Resources
	Offered   resource.Resources
	Allocated resource.Resources
}

type AgentSpec struct {
	ID         AgentID             "json:\"id\""
	Hostname   string              "json:\"hostname,omitempty\""
	Region     string              "json:\"region,omitempty\""
	Zone       string              "json:\"zone,omitempty\""
	Total      resource.Resources  "json:\"total\""
	Attributes resource.Attributes "json:\"attributes,omitzero\""
	Used       []Use               "json:\"used,omitempty\""
	Inactive   bool                "json:\"inactive,omitempty\""
	Window     Window              "json:\"window,omitzero\""
}

type Allocation struct {
	Framework FrameworkID "json:\"framework\""
	Role      role.Name   "json:\"role\""
	Agent     AgentID     "json:\"agent\""
}

type Allocator struct{ _ [0]func() }

func (*Allocator) AddAgent(now Time, s AgentSpec) error { panic(0) }

func (*Allocator) CheckAgent(s AgentSpec) error { panic(0) }

func (*Allocator) UpdateAgent(now Time, id AgentID, total resource.Resources) error { panic(0) }

func (*Allocator) SetAttributes(now Time, id AgentID, at resource.Attributes) error { panic(0) }

func (*Allocator) SetHostname(now Time, id AgentID, hostname string) error { panic(0) }

func (*Allocator) SetDomain(now Time, id AgentID, region string, zone string) error { panic(0) }

func (*Allocator) SetAgentActive(now Time, id AgentID, on bool) error { panic(0) }

func (*Allocator) RemoveAgent(now Time, id AgentID) error { panic(0) }

func (*Allocator) EvictAgent(now Time, id AgentID) (ran []Use, err error) { panic(0) }

func (*Allocator) Whitelist(now Time, hostnames []string) error { panic(0) }

func (*Allocator) Stats() Stats { panic(0) }

func (*Allocator) Accept(now Time, ids []OfferID, ops []reservation.Op, used resource.Resources, f Filter) (Allocation, error) {
	panic(0)
}

func (*Allocator) Decline(now Time, f Filter, ids ...OfferID) error { panic(0) }

func (*Allocator) Withdraw(now Time, ids ...OfferID) error { panic(0) }

func (*Allocator) Charge(now Time, al Allocation, r resource.Resources) error { panic(0) }

func (*Allocator) Release(now Time, al Allocation, r resource.Resources) error { panic(0) }

func (*Allocator) Refuse(now Time, al Allocation, r resource.Resources, f Filter) error { panic(0) }

func (*Allocator) Convert(now Time, al Allocation, ops ...reservation.Op) error { panic(0) }

func (*Allocator) Operate(now Time, id AgentID, op reservation.Op, principal *string) error { panic(0) }

func (*Allocator) Check() error { panic(0) }

func (*Allocator) Do(now Time, c Command) error { panic(0) }

func (*Allocator) Explain(f FrameworkID, r role.Name, g AgentID) Verdict { panic(0) }

func (*Allocator) KeptRoom() (list []KeptRoom) { panic(0) }

func (*Allocator) Fork() *Allocator { panic(0) }

func (*Allocator) ForkWith(p Policy) *Allocator { panic(0) }

func (*Allocator) AddFramework(now Time, s FrameworkSpec) error { panic(0) }

func (*Allocator) UpdateFramework(now Time, s FrameworkSpec) error { panic(0) }

func (*Allocator) SetFrameworkActive(now Time, id FrameworkID, on bool) error { panic(0) }

func (*Allocator) RemoveFramework(now Time, id FrameworkID) error { panic(0) }

func (*Allocator) Suppress(now Time, f FrameworkID, roles ...role.Name) error { panic(0) }

func (*Allocator) Revive(now Time, f FrameworkID, roles ...role.Name) error { panic(0) }

func (*Allocator) SetHint(now Time, f FrameworkID, r role.Name, h *Hint) error { panic(0) }

func (*Allocator) Hoarding(now Time) []Hoard { panic(0) }

func (*Allocator) SetUnavailability(now Time, id AgentID, w Window) error { panic(0) }

func (*Allocator) AnswerInverse(now Time, o InverseOffer, accept bool, f Filter) (counted bool, err error) {
	panic(0)
}

func (*Allocator) Unavailability(id AgentID) (UnavailabilityReport, bool) { panic(0) }

func (*Allocator) Measure(m Meter) { panic(0) }

func (*Allocator) Metrics() Metrics { panic(0) }

func (*Allocator) NameMetrics(name string) (NameMetrics, bool) { panic(0) }

func (*Allocator) RoleMetrics(r role.Name) (RoleMetrics, bool) { panic(0) }

func (*Allocator) QuotaMetrics(r role.Name, name string) (QuotaRow, bool) { panic(0) }

func (*Allocator) ClientMetrics(f FrameworkID, r role.Name) (ClientMetrics, bool) { panic(0) }

func (*Allocator) Outstanding(id OfferID) (Offer, bool) { panic(0) }

func (*Allocator) ReclaimGuarantees() Reclaim { panic(0) }

func (*Allocator) ReclaimShares(wishes ...Wish) (Reclaim, error) { panic(0) }

func (*Allocator) Answer(now Time, r Reply, ids ...OfferID) (Allocation, error) { panic(0) }

func (*Allocator) Roles() []RoleReport { panic(0) }

func (*Allocator) Agent(id AgentID) (AgentReport, bool) { panic(0) }

func (*Allocator) AgentCount() int { panic(0) }

func (*Allocator) Agents() []AgentID { panic(0) }

func (*Allocator) RoleOrder() []role.Name { panic(0) }

func (*Allocator) FrameworkOrder(r role.Name) []FrameworkID { panic(0) }

func (*Allocator) Pause(now Time) { panic(0) }

func (*Allocator) Resume(now Time) { panic(0) }

func (*Allocator) Recover(now Time, expected int, cs []quota.Config) error { panic(0) }

func (*Allocator) GiveUp(now Time, agents int) { panic(0) }

func (*Allocator) NextDeadline() (first Time, any bool) { panic(0) }

func (*Allocator) Poll(now Time, out *Batch) { panic(0) }

func (*Allocator) SetWeights(now Time, ws []role.Weight) error { panic(0) }

func (*Allocator) CheckWeights(ws []role.Weight) error { panic(0) }

func (*Allocator) SetQuota(now Time, cs []quota.Config, force bool) error { panic(0) }

func (*Allocator) CheckQuota(cs []quota.Config, force bool) error { panic(0) }

func (*Allocator) WhatIf(now Time, changes func(*Allocator) error) (Difference, error) { panic(0) }

type Answer uint8

func (Answer) String() string { panic(0) }

type AnswerInverse struct {
	Offer  InverseOffer "json:\"offer\""
	Accept bool         "json:\"accept\""
	Filter Filter       "json:\"filter\""
}

func (AnswerInverse) do(a *Allocator, now Time) error { panic(0) }

type AskReport struct {
	Framework FrameworkID
	Open      OfferID
	Answer    Answer
	At        Time
	Filtered  Time
}

type Batch struct {
	Offers    []Offer
	Rescinded []Rescind
	Asks      []InverseOffer
	Unasked   []InverseOffer
}

func (*Batch) Reset() { panic(0) }

type Bounds struct {
	Agents         int
	Frameworks     int
	Roles          int
	Names          int
	Offers         int
	Filters        int
	KeptWhole      int
	Constraints    int
	ConstraintText int
	PatternProgram int
	Minimums       int
	PerRole        role.Bounds
}

const ByAttribute Selector = 0

const ByHostname Selector = 1

const ByRegion Selector = 2

func ByUnits() Policy { panic(0) }

const ByZone Selector = 3

type Capability uint32

func (Capability) MarshalJSON() ([]byte, error) { panic(0) }

func (*Capability) UnmarshalJSON(b []byte) error { panic(0) }

type Change struct {
	Framework FrameworkID
	Role      role.Name
	Agent     AgentID
	Before    resource.Resources
	After     resource.Resources
}

type Charge struct {
	Allocation Allocation         "json:\"allocation\""
	Resources  resource.Resources "json:\"resources\""
}

func (Charge) do(a *Allocator, now Time) error { panic(0) }

type Client struct{ _ struct{} }

func (Client) Framework() FrameworkID { panic(0) }

func (Client) Role() role.Name { panic(0) }

func (Client) Out() int { panic(0) }

func (Client) Held() resource.Quantities { panic(0) }

func (Client) Weight() float64 { panic(0) }

func (Client) Share() float64 { panic(0) }

func (Client) Hint() (Hint, bool) { panic(0) }

type ClientMetrics struct {
	Listed      bool
	Suppressed  bool
	Hinted      bool
	Outstanding int
	Filters     int
	Offers      uint64
	LastOffer   Time
	Since       Time
	AtLimit     bool
	Share       float64
	WhyNot      [18]uint64
	Withheld    [6]uint64
}

type Command interface {
	do(a *Allocator, now Time) error
}

type Config struct {
	Seed       uint64
	Rules      Rules
	Bounds     Bounds
	Region     string
	AgentOrder Order
	Policy     Policy
	Share      func(held resource.Quantities, total resource.Quantities) float64
	NewOrderer func(seed uint64, flat bool) drf.Orderer
	PieceOrder Order
	Revision   int
}

type Constraint struct {
	By    Selector
	Name  string
	Is    Predicate
	Value string
}

func (Constraint) MarshalJSON() ([]byte, error) { panic(0) }

func (*Constraint) UnmarshalJSON(b []byte) error { panic(0) }

type ConstraintGroup struct {
	Attributes   []Constraint
	AtLeast      resource.Quantities
	ReservedOnly bool
	NoRevocable  bool
}

func (ConstraintGroup) MarshalJSON() ([]byte, error) { panic(0) }

func (*ConstraintGroup) UnmarshalJSON(b []byte) error { panic(0) }

type Constraints map[role.Name][]ConstraintGroup

func (Constraints) MarshalJSON() ([]byte, error) { panic(0) }

func (*Constraints) UnmarshalJSON(b []byte) error { panic(0) }

type Convert struct {
	Allocation Allocation "json:\"allocation\""
	Ops        Operations "json:\"operations\""
}

func (Convert) do(a *Allocator, now Time) error { panic(0) }

type Cycle struct{ _ struct{} }

func (*Cycle) FillGuarantees(g Agent) { panic(0) }

func (*Cycle) ShareOut(g Agent) { panic(0) }

func (*Cycle) Agents() iter.Seq[Agent] { panic(0) }

func (*Cycle) Agent(id AgentID) (Agent, bool) { panic(0) }

func (*Cycle) Client(f FrameworkID, r role.Name) (Client, bool) { panic(0) }

func (*Cycle) Clients(g Agent) iter.Seq[Client] { panic(0) }

func (*Cycle) View(g Agent, cl Client) View { panic(0) }

func (*Cycle) Grant(g Agent, cl Client, w Want) Outcome { panic(0) }

type Decline struct {
	Offers []OfferID "json:\"offers\""
	Filter Filter    "json:\"filter\""
}

func (Decline) do(a *Allocator, now Time) error { panic(0) }

const Declined Answer = 2

var DefaultFilter Filter

func DefaultRules(Version) Rules { panic(0) }

type Deprived struct {
	Framework FrameworkID
	Role      role.Name
	Agents    []AgentID
	Resources resource.Resources
}

func Diff(before Batch, after Batch) Difference { panic(0) }

type Difference struct {
	Changes   []Change
	Rescinded []Rescind
}

func (Difference) IsEmpty() bool { panic(0) }

func (Difference) String() string { panic(0) }

const Endless time.Duration = -1

const Equals Predicate = 3

var ErrAgentExists error

var ErrClusterTotal error

var ErrCommand error

var ErrConstraint error

var ErrFrameworkExists error

var ErrInconsistent error

var ErrMixedOffers error

var ErrNestedQuota error

var ErrNotHeld error

var ErrNotOffered error

var ErrNotSubscribed error

var ErrNotUnused error

var ErrRules error

var ErrSpec error

var ErrTooMany error

var ErrUnknownAgent error

var ErrUnknownFramework error

var ErrUnknownOffer error

var ErrVolumeInUse error

const Exists Predicate = 1

type Figure struct {
	Name      string
	Counter   bool
	Framework FrameworkID
	Role      role.Name
	Resource  string
	Gate      Gate
	Value     float64
}

func (Figure) Key() string { panic(0) }

type Filter struct {
	Refuse time.Duration "json:\"refuse_ns\""
}

type FrameworkID string

type FrameworkSpec struct {
	ID             FrameworkID                         "json:\"id\""
	Roles          []role.Name                         "json:\"roles\""
	Suppressed     []role.Name                         "json:\"suppressed,omitempty\""
	Capabilities   Capability                          "json:\"capabilities,omitempty\""
	MinAllocatable map[role.Name][]resource.Quantities "json:\"min_allocatable,omitempty\""
	Constraints    Constraints                         "json:\"constraints,omitempty\""
	Inactive       bool                                "json:\"inactive,omitempty\""
}

const GPUResources Capability = 1

type Gate uint8

const GateBackoff Gate = 14

const GateCap Gate = 11

const GateConstraints Gate = 2

const GateCutTooSmall Gate = 9

const GateHeadroom Gate = 15

const GateHeld Gate = 18

const GateHint Gate = 12

const GateKept Gate = 13

const GateLimit Gate = 16

const GateNoRun Gate = 20

const GateNotListed Gate = 1

const GateNothingFree Gate = 3

const GatePaused Gate = 19

const GatePolicy Gate = 21

const GateRefused Gate = 10

const GateRegion Gate = 6

const GateScarce Gate = 5

const GateStage Gate = 8

const GateStripped Gate = 7

const GateTooLittle Gate = 4

const GateTurn Gate = 17

type GiveBack struct {
	Allocation
	Resources resource.Quantities
}

type GiveUp struct {
	Agents int "json:\"agents\""
}

func (GiveUp) do(a *Allocator, now Time) error { panic(0) }

type Hint struct {
	Unit   resource.Quantities "json:\"unit\""
	Count  int                 "json:\"count\""
	Shapes []Shape             "json:\"shapes,omitempty\""
	Uncut  bool                "json:\"uncut,omitempty\""
}

type Hoard struct {
	Framework FrameworkID
	Role      role.Name
	Offers    []OfferID
	Oldest    Time
	For       time.Duration
	Resources resource.Resources
	From      []Deprived
}

type Hold struct {
	Until   Time
	Missing int
}

type InverseOffer struct {
	ID        OfferID     "json:\"id\""
	Framework FrameworkID "json:\"framework\""
	Agent     AgentID     "json:\"agent\""
	Window    Window      "json:\"window\""
	Deadline  Time        "json:\"deadline_ns,omitempty\""
}

type KeptRoom struct {
	Framework FrameworkID
	Role      role.Name
	Unit      resource.Quantities
	Agents    []AgentID
	Limit     role.Name
	WhyNot    string
}

func Lottery(seed uint64, flat bool) drf.Orderer { panic(0) }

func MarshalCommand(c Command) ([]byte, error) { panic(0) }

type Match struct{ _ [0]func() }

func (Match) Allows(s AgentSpec) bool { panic(0) }

const Matches Predicate = 5

const MaxShapes = 8

type Meter interface{ Figure(f Figure) }

type Metrics struct {
	Stats
	Skips     uint64
	Grants    uint64
	Rekeys    uint64
	Requested uint64
	Waited    time.Duration
	WhyNot    [18]uint64
	Withheld  [6]uint64
	Agents    int
	Known     int
	Roles     int
	Filters   int
	Unmet     int
	AtLimit   int
	Longest   Waiting
	Totals    uint64
	Hold      Hold
}

type NameMetrics struct {
	Total              resource.Scalar
	OfferedOrAllocated resource.Scalar
	HeldBack           resource.Scalar
	HeldBackAgents     int
}

func New(cfg Config) (*Allocator, error) { panic(0) }

func NewMatch(groups []ConstraintGroup) (Match, error) { panic(0) }

const NoAnswer Answer = 0

const NoRefusal time.Duration = -1

const NotEquals Predicate = 4

const NotExists Predicate = 2

const NotMatches Predicate = 6

type Offer struct {
	ID        OfferID
	Framework FrameworkID
	Role      role.Name
	Agent     AgentID
	Resources resource.Resources
	Deadline  Time
	Window    Window
	KeepsRoom bool
}

type OfferID uint64

const OnChange Triggers = 0

const OnRequest Triggers = 1

type Operate struct {
	Agent     AgentID        "json:\"agent\""
	Op        reservation.Op "json:\"-\""
	Principal *string        "json:\"principal,omitempty\""
}

func (Operate) do(a *Allocator, now Time) error { panic(0) }

func (Operate) MarshalJSON() ([]byte, error) { panic(0) }

func (*Operate) UnmarshalJSON(b []byte) error { panic(0) }

type Operations []reservation.Op

func (Operations) MarshalJSON() ([]byte, error) { panic(0) }

func (*Operations) UnmarshalJSON(b []byte) error { panic(0) }

type Order uint8

const OrderByName Order = 1

const OrderDefault Order = 0

type Outcome struct {
	Gate    Gate
	Offered resource.Resources
}

func Pack() Policy { panic(0) }

type Pause struct{}

func (Pause) do(a *Allocator, now Time) error { panic(0) }

type Policy interface{ Plan(c *Cycle) }

type Predicate uint8

const QuotaReference QuotaRule = 1

type QuotaRow struct {
	Guarantee          resource.Scalar
	Limit              resource.Scalar
	Limited            bool
	Consumed           resource.Scalar
	Charged            resource.Scalar
	OfferedOrAllocated resource.Scalar
	HeldBack           resource.Scalar
}

type QuotaRule uint8

const QuotaTree QuotaRule = 0

type Reclaim struct {
	Give  []GiveBack
	Short resource.Quantities
}

type Recover struct {
	Agents int            "json:\"agents\""
	Quota  []quota.Config "json:\"quota\""
}

func (Recover) do(a *Allocator, now Time) error { panic(0) }

type Refuse struct {
	Allocation Allocation         "json:\"allocation\""
	Resources  resource.Resources "json:\"resources\""
	Filter     Filter             "json:\"filter\""
}

func (Refuse) do(a *Allocator, now Time) error { panic(0) }

const RegionAware Capability = 16

type Release struct {
	Allocation Allocation         "json:\"allocation\""
	Resources  resource.Resources "json:\"resources\""
}

func (Release) do(a *Allocator, now Time) error { panic(0) }

type RemoveAgent struct {
	Agent AgentID "json:\"agent\""
}

func (RemoveAgent) do(a *Allocator, now Time) error { panic(0) }

type RemoveFramework struct {
	Framework FrameworkID "json:\"framework\""
}

func (RemoveFramework) do(a *Allocator, now Time) error { panic(0) }

type Reply struct {
	Operations []reservation.Op
	Used       resource.Resources
	RefuseFor  time.Duration
}

type Rescind struct {
	Offer     OfferID
	Framework FrameworkID
	Role      role.Name
	Agent     AgentID
	Reason    RescindReason
}

const RescindAgent RescindReason = 2

const RescindOperator RescindReason = 5

const RescindQuota RescindReason = 3

type RescindReason uint8

func (RescindReason) String() string { panic(0) }

const RescindRole RescindReason = 6

const RescindTimeout RescindReason = 1

const RescindVolume RescindReason = 7

const RescindWeights RescindReason = 4

const ReservationRefinement Capability = 8

type Resume struct{}

func (Resume) do(a *Allocator, now Time) error { panic(0) }

type Revive struct {
	Framework FrameworkID "json:\"framework\""
	Roles     []role.Name "json:\"roles,omitempty\""
}

func (Revive) do(a *Allocator, now Time) error { panic(0) }

const RevocableResources Capability = 2

type RoleMetrics struct {
	Filters   int
	LeafShare float64
	TreeShare float64
	Listed    int
	AtLimit   int
	Unmet     bool
}

type RoleReport struct {
	Role       role.Name
	Weight     float64
	Guarantee  resource.Quantities
	Limit      resource.Limits
	Offered    resource.Quantities
	Allocated  resource.Quantities
	Reserved   resource.Quantities
	Share      float64
	Frameworks []FrameworkID
}

type Rules struct {
	Triggers          Triggers
	Coalesce          time.Duration
	Interval          time.Duration
	HoldFraction      float64
	HoldTime          time.Duration
	OfferWhileHeld    bool
	RememberPaused    bool
	FilterFloor       bool
	CountTies         bool
	DividedShares     bool
	LateWeightLost    bool
	Quota             QuotaRule
	GuaranteeFirst    bool
	MinAllocatable    []resource.Quantities
	MinimumAsHad      bool
	MinimumWaived     bool
	SharedOnce        bool
	Integral          []string
	Scarce            []string
	Excluded          []string
	ChargeUnknownLate bool
	AcceptSettles     bool
	OfferLifetime     time.Duration
	TurnRule          bool
	BackoffCap        time.Duration
	BackoffAlone      time.Duration
	SplitRevocable    bool
	CapOffers         bool
	Hints             bool
	HintExact         bool
	EveryAttribute    bool
	KeepWhole         time.Duration
	Rescind           bool
	HeadroomExpiry    time.Duration
	CountReservations bool
	RescindOnWeights  bool
	_                 struct{}
}

type Selector uint8

type SetAgentActive struct {
	Agent  AgentID "json:\"agent\""
	Active bool    "json:\"active\""
}

func (SetAgentActive) do(a *Allocator, now Time) error { panic(0) }

type SetAttributes struct {
	Agent      AgentID             "json:\"agent\""
	Attributes resource.Attributes "json:\"attributes\""
}

func (SetAttributes) do(a *Allocator, now Time) error { panic(0) }

type SetDomain struct {
	Agent  AgentID "json:\"agent\""
	Region string  "json:\"region,omitempty\""
	Zone   string  "json:\"zone,omitempty\""
}

func (SetDomain) do(a *Allocator, now Time) error { panic(0) }

type SetFrameworkActive struct {
	Framework FrameworkID "json:\"framework\""
	Active    bool        "json:\"active\""
}

func (SetFrameworkActive) do(a *Allocator, now Time) error { panic(0) }

type SetHint struct {
	Framework FrameworkID "json:\"framework\""
	Role      role.Name   "json:\"role\""
	Hint      *Hint       "json:\"hint,omitempty\""
}

func (SetHint) do(a *Allocator, now Time) error { panic(0) }

type SetHostname struct {
	Agent    AgentID "json:\"agent\""
	Hostname string  "json:\"hostname\""
}

func (SetHostname) do(a *Allocator, now Time) error { panic(0) }

type SetQuota struct {
	Quota []quota.Config "json:\"quota\""
	Force bool           "json:\"force,omitempty\""
}

func (SetQuota) do(a *Allocator, now Time) error { panic(0) }

type SetUnavailability struct {
	Agent  AgentID "json:\"agent\""
	Window Window  "json:\"window,omitzero\""
}

func (SetUnavailability) do(a *Allocator, now Time) error { panic(0) }

type SetWeights struct {
	Weights []role.Weight "json:\"weights\""
}

func (SetWeights) do(a *Allocator, now Time) error { panic(0) }

type Shape struct {
	Unit        resource.Quantities "json:\"unit\""
	Count       int                 "json:\"count\""
	Running     int                 "json:\"running,omitempty\""
	Members     int                 "json:\"members,omitempty\""
	Apart       bool                "json:\"apart,omitempty\""
	Constraints []ConstraintGroup   "json:\"constraints,omitempty\""
	Hosts       []AgentID           "json:\"hosts,omitempty\""
	Avoid       []AgentID           "json:\"avoid,omitempty\""
	Volumes     []string            "json:\"volumes,omitempty\""
}

const SharedResources Capability = 4

func Spread() Policy { panic(0) }

type Stats struct {
	Runs        uint64
	Visits      uint64
	Offers      uint64
	Rescinds    uint64
	Expired     uint64
	Accepted    uint64
	Declined    uint64
	Outstanding int
}

func StrictDRF() Rules { panic(0) }

type Suppress struct {
	Framework FrameworkID "json:\"framework\""
	Roles     []role.Name "json:\"roles,omitempty\""
}

func (Suppress) do(a *Allocator, now Time) error { panic(0) }

type Time int64

func (Time) Add(d time.Duration) Time { panic(0) }

func (Time) Sub(u Time) time.Duration { panic(0) }

type Triggers uint8

type UnavailabilityReport struct {
	Window Window
	Asked  []AskReport
}

func UnmarshalCommand(text []byte) (Command, error) { panic(0) }

type UpdateAgent struct {
	Agent AgentID            "json:\"agent\""
	Total resource.Resources "json:\"total\""
}

func (UpdateAgent) do(a *Allocator, now Time) error { panic(0) }

type UpdateFramework struct {
	Framework FrameworkSpec "json:\"framework\""
}

func (UpdateFramework) do(a *Allocator, now Time) error { panic(0) }

type Use struct {
	Framework FrameworkID        "json:\"framework\""
	Role      role.Name          "json:\"role\""
	Resources resource.Resources "json:\"resources\""
}

const V1 Version = 1

type Verdict struct {
	Gate   Gate
	Reason string
	Offer  resource.Resources
}

func (Verdict) String() string { panic(0) }

type Version int

type View struct {
	Gate       Gate
	Resources  resource.Resources
	Guaranteed resource.Quantities
	HadTurn    bool
}

type Waiting struct {
	Framework FrameworkID
	Role      role.Name
	Since     Time
}

type Want struct {
	Scalars   resource.Quantities
	Reserved  bool
	Revocable bool
	Members   int
	Whole     bool
	Exactly   resource.Resources
}

type Whitelist struct {
	Hostnames []string "json:\"hostnames\""
}

func (Whitelist) do(a *Allocator, now Time) error { panic(0) }

type Window struct {
	Start    Time          "json:\"start_ns\""
	Duration time.Duration "json:\"duration_ns\""
}

func (Window) IsZero() bool { panic(0) }

type Wish struct {
	Role  role.Name
	Unit  resource.Quantities
	Count int
}

type Withdraw struct {
	Offers []OfferID "json:\"offers\""
}

func (Withdraw) do(a *Allocator, now Time) error { panic(0) }
