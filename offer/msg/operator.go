package msg

import (
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Operate passes an operator's call to a master. The master's answer has the same Seq.
type Operate struct {
	Seq       uint64
	Principal string // "": not authenticated
	Call      OperatorCall
	// Draft allows the master to answer a read with a *master.Draft, which the caller finishes on another goroutine.
	Draft bool
}

func (Operate) isInput() {}

// An OperatorCall is one of the calls below: every write and every read of the operator API, except logging and files. All types are
// in this package. The results of reads are in package master; their types are named after the calls.
type OperatorCall interface{ isOperatorCall() }

// Writes of operators. Each one succeeds completely or changes nothing.
type (
	// UpdateWeights sets the weights of roles.
	UpdateWeights struct{ Weights []role.Weight }
	// UpdateQuota sets the quota of roles. Force allows limits below current use, and guarantees above the cluster's capacity.
	UpdateQuota struct {
		Configs []quota.Config
		Force   bool
		Present *bool // true: each role must have quota already; false: no role may have it; nil: no check
	}
	// ChangeAgent applies an operation to the unused resources of an agent: reserve, unreserve, create, destroy or resize.
	ChangeAgent struct {
		Agent offer.AgentID // or a host name that only one registered agent has
		Op    reservation.Op
		// Wait delays the answer until the agent has stored the change. Without it, a crash of the agent can undo the change after
		// the answer.
		Wait bool
	}
	// TeardownFramework removes a framework and kills its tasks.
	TeardownFramework struct {
		Framework offer.FrameworkID
		// Now kills them without a grace period. It also works for a removed framework whose tasks still have processes.
		Now bool
	}
	// DeactivateAgent stops offers of an agent. Its tasks keep running.
	DeactivateAgent struct{ Agent offer.AgentID }
	// ReactivateAgent allows offers of an agent again. It also ends a drain, but only when the agent is empty.
	ReactivateAgent struct{ Agent offer.AgentID }
	// MarkAgentGone removes an agent permanently: its tasks count as ended, and it is never admitted again.
	MarkAgentGone struct{ Agent offer.AgentID }
	// DrainAgent stops offers of an agent and makes the agent kill its tasks.
	DrainAgent struct {
		Agent    offer.AgentID
		MaxGrace time.Duration // limit for the tasks' kill grace periods; 0: no limit, so use one nanosecond for "at once"
		MarkGone bool          // mark the agent gone once it is empty
	}
	// UpdateMaintenance replaces the whole maintenance schedule. Without windows no maintenance is planned.
	UpdateMaintenance struct{ Windows []MaintenanceWindow }
	// StartMaintenance takes scheduled machines down: their agents are shut down and not admitted.
	StartMaintenance struct{ Machines []MachineID }
	// StopMaintenance brings machines up again and removes them from the schedule.
	StopMaintenance struct{ Machines []MachineID }
)

// Reads of operators.
type (
	// GetHealth asks whether the master is healthy.
	GetHealth struct{}
	// GetFlags asks for the current settings.
	GetFlags struct{}
	// GetVersion asks for the version of the master.
	GetVersion struct{}
	// GetMetrics asks for the master's metrics.
	GetMetrics struct {
		Gates bool `json:",omitempty"` // also count the blocked offers. Over HTTP, only GET /metrics has them
	}
	// GetState asks for tasks, executors, frameworks and agents, all at the same moment.
	GetState struct {
		Only *TaskFilter // nil: everything. Mesos ignores it, and answers with everything
	}
	// GetAgents asks for all agents, including those that are recovering, unreachable or gone.
	GetAgents struct{}
	// GetFrameworks asks for the frameworks, including completed ones.
	GetFrameworks struct{}
	// GetExecutors asks for the executors.
	GetExecutors struct{}
	// GetTasks asks for the tasks: live, unreachable and completed ones.
	GetTasks struct{}
	// GetOperations asks for the pending operations.
	GetOperations struct{}
	// GetRoles asks for the known roles.
	GetRoles struct{}
	// GetWeights asks for the weights that were set.
	GetWeights struct{}
	// GetQuota asks for the quota that was set.
	GetQuota struct{}
	// GetMaster asks which master leads, and since when.
	GetMaster struct{}
	// GetMaintenanceStatus asks which machines are draining or down, and how frameworks answered.
	GetMaintenanceStatus struct{}
	// GetMaintenanceSchedule asks for the maintenance schedule.
	GetMaintenanceSchedule struct{}
	// GetWaiting asks why frameworks cannot start tasks. Without a Framework it asks about all whose hints say that tasks wait.
	GetWaiting struct {
		Framework offer.FrameworkID
		Unit      *resource.Quantities // what one task of Framework needs; nil: what its hint says
	}
	// SubscribeEvents asks for a snapshot and all later changes. The Seq of its Operate is the number of the
	// stream.
	SubscribeEvents struct{}
	// UnsubscribeEvents ends a stream of events.
	UnsubscribeEvents struct{ Stream uint64 }
)

// TaskFilter limits [GetState] to the tasks that meet all its conditions. An empty field is no condition.
//
// The answer has no executors. It has all frameworks, or only Framework, without their offers and resources. Of the agents it has
// only Agent, or else the registered agents of the tasks, without their resources.
type TaskFilter struct {
	Framework offer.FrameworkID
	Agent     offer.AgentID
	Role      role.Name // the task's role, or a role above it
	User      string    // the user that the task runs as
	// Name is the id or the name of the task or of its framework. It may also be the end of one of these, after a hyphen or a space.
	Name string
	// Current leaves out completed tasks, except the latest one of each framework that is not completed.
	Current bool
}

// MachineID identifies a machine by host name (case does not matter), by address, or by both.
//
// If it has both, both must match the agent's. A partial match only logs a warning.
type MachineID struct {
	Hostname string
	IP       string
}

// String returns <host name in lower case>/<ip>.
func (m MachineID) String() string { return strings.ToLower(m.Hostname) + "/" + m.IP }

// MaintenanceWindow is a time in which machines are unavailable.
type MaintenanceWindow struct {
	Machines []MachineID
	Window   offer.Window // Duration offer.Endless: until the schedule changes
}

func (UpdateWeights) isOperatorCall()          {}
func (UpdateQuota) isOperatorCall()            {}
func (ChangeAgent) isOperatorCall()            {}
func (TeardownFramework) isOperatorCall()      {}
func (DeactivateAgent) isOperatorCall()        {}
func (ReactivateAgent) isOperatorCall()        {}
func (MarkAgentGone) isOperatorCall()          {}
func (DrainAgent) isOperatorCall()             {}
func (UpdateMaintenance) isOperatorCall()      {}
func (StartMaintenance) isOperatorCall()       {}
func (StopMaintenance) isOperatorCall()        {}
func (GetHealth) isOperatorCall()              {}
func (GetFlags) isOperatorCall()               {}
func (GetVersion) isOperatorCall()             {}
func (GetMetrics) isOperatorCall()             {}
func (GetState) isOperatorCall()               {}
func (GetAgents) isOperatorCall()              {}
func (GetFrameworks) isOperatorCall()          {}
func (GetExecutors) isOperatorCall()           {}
func (GetTasks) isOperatorCall()               {}
func (GetOperations) isOperatorCall()          {}
func (GetRoles) isOperatorCall()               {}
func (GetWeights) isOperatorCall()             {}
func (GetQuota) isOperatorCall()               {}
func (GetMaster) isOperatorCall()              {}
func (GetMaintenanceStatus) isOperatorCall()   {}
func (GetMaintenanceSchedule) isOperatorCall() {}
func (GetWaiting) isOperatorCall()             {}
func (SubscribeEvents) isOperatorCall()        {}
func (UnsubscribeEvents) isOperatorCall()      {}
