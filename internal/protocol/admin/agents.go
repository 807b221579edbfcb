package admin

import (
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// The states of agents. Only an active one takes tasks.
const (
	Active       = "active"
	Sick         = "sick"
	Draining     = "draining"
	Drained      = "drained"
	Disconnected = "disconnected"
	Unreachable  = "unreachable"
	Awaited      = "awaited" // by a new master
	Gone         = "gone"
)

// AgentState returns the state of a registered agent. proffer drain --wait only deactivates an agent, which then drains by itself.
func AgentState(a master.AgentReport, isUsed bool) string {
	switch {
	case a.Deactivated && !isUsed && (a.Drain == nil || a.Drain.Drained): // before that, the master refuses undrain
		return Drained
	case a.Deactivated:
		return Draining
	case !a.Connected:
		return Disconnected
	case a.Health.Sick != "":
		return Sick
	}
	return Active
}

// Volume is a persistent volume of an agent.
type Volume struct {
	Role   role.Name `json:"role"`
	ID     string    `json:"id"`
	MiB    float64   `json:"mib"`
	Shared bool      `json:"shared"`
	InUse  bool      `json:"in_use"`

	Disk resource.Resource `json:"-"`
}

// Volumes returns the volumes in total. Those in used are in use.
func Volumes(total, used resource.Resources) (all []Volume) {
	for disk := range total.PersistentVolumes().All() {
		v := Volume{Role: disk.Owner(), ID: disk.Disk.Persistence.ID, MiB: disk.Scalar.Float(), Shared: disk.Shared, Disk: disk}
		v.InUse = msg.HoldsVolume(used, v.Role, v.ID)
		all = append(all, v)
	}
	return all
}
