package odd_test

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// change returns an operator's call that changes a master with this state.
func (d *dice) change(state master.Snapshot, now offer.Time) msg.OperatorCall {
	switch n := d.IntN(12); {
	case n < 6 && len(state.Agents) > 0:
		return d.changeOfAgent(pick(d, state.Agents...), now)
	case n == 6 && d.oneIn(3) && len(state.Frameworks) > 0:
		return msg.TeardownFramework{Framework: pick(d, state.Frameworks...).Info.ID}
	case n < 9:
		return msg.UpdateWeights{Weights: d.weights()}
	}
	return msg.UpdateQuota{Configs: d.quota(), Force: !d.oneIn(5)}
}

func (d *dice) changeOfAgent(agent master.AgentReport, now offer.Time) msg.OperatorCall {
	id := agent.Info.ID
	switch d.IntN(12) {
	case 0, 1:
		machines := []msg.MachineID{{Hostname: agent.Info.Hostname, IP: agent.Info.IP}}
		return msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{{Machines: machines, Window: d.window(now)}}}
	case 2:
		return msg.DrainAgent{Agent: id, MaxGrace: d.duration(0, time.Second)}
	case 3:
		return pick[msg.OperatorCall](d, msg.ReactivateAgent{Agent: id}, msg.MarkAgentGone{Agent: id})
	}

	if op := d.operation(agent.Total, d.role()); op != nil {
		return msg.ChangeAgent{Agent: id, Op: op}
	}
	return msg.DeactivateAgent{Agent: id}
}

// questions returns an operator's calls that read a master with this state.
func (d *dice) questions(state master.Snapshot) []msg.OperatorCall {
	calls := []msg.OperatorCall{
		msg.GetState{}, msg.GetRoles{}, msg.GetQuota{}, msg.GetWeights{}, msg.GetMetrics{Gates: true},
		msg.GetMaintenanceSchedule{}, msg.GetMaintenanceStatus{}, msg.GetWaiting{},
	}
	for _, f := range state.Frameworks {
		calls = append(calls, msg.GetWaiting{Framework: f.Info.ID, Unit: new(d.unit())})
	}
	return calls
}
