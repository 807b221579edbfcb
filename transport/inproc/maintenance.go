package inproc

import (
	"errors"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// operatorRetry is the pause before an operator's step is repeated, for example because no master leads.
const operatorRetry = 5 * time.Second

// operatorStep is one change of the maintenance schedule. It calls done once.
type operatorStep func(done func(error))

// planMaintenance announces the window of l, and takes the machine down when it begins. A machine has one window at a time.
func (p *Player) planMaintenance(l *lasting) bool {
	m := p.c.machines[l.A]
	if m == nil {
		return false
	}

	l.machine = msg.MachineID{Hostname: m.cfg.Info.Hostname}
	if slices.ContainsFunc(p.lasting, func(other *lasting) bool { return other.machine == l.machine }) {
		return false
	}

	machines := []msg.MachineID{l.machine}
	window := msg.MaintenanceWindow{Machines: machines, Window: offer.Window{Start: p.c.now.Add(l.By), Duration: l.For}}
	p.operate(func(done func(error)) { p.addWindow(window, done) })

	p.c.After(l.By, func() {
		if slices.Contains(p.lasting, l) {
			p.takeDown(l)
		}
	})
	return true
}

// addWindow keeps the windows of other faults and of the test itself.
func (p *Player) addWindow(w msg.MaintenanceWindow, done func(error)) {
	leader := p.c.leading()
	if leader == nil {
		done(ErrNoMaster)
		return
	}

	leader.SubmitAsk("", msg.GetMaintenanceSchedule{}, func(a master.Answer) {
		schedule, ok := a.Result.(master.MaintenanceScheduleResult)
		if !ok {
			done(a.Err)
			return
		}
		leader.Submit("", msg.UpdateMaintenance{Windows: append(slices.Clone(schedule.Windows), w)}, done)
	})
}

func (p *Player) takeDown(l *lasting) {
	l.keepsDown = true
	p.operate(func(done func(error)) { p.c.Submit(msg.StartMaintenance{Machines: []msg.MachineID{l.machine}}, done) })
}

// endMaintenance brings the machine of l up, and then starts its agent.
func (p *Player) endMaintenance(l *lasting) {
	if !l.keepsDown { // Heal came before the window, and only a machine that is down can be brought up
		p.takeDown(l)
	}

	p.operate(func(done func(error)) { p.c.Submit(msg.StopMaintenance{Machines: []msg.MachineID{l.machine}}, done) })
	p.operate(func(done func(error)) {
		p.startStopped(l.Fault)
		done(nil)
	})
}

// startStopped starts the agent that f has shut down, unless another fault keeps it down.
func (p *Player) startStopped(f Fault) {
	if !p.c.roster.has(f.A) && !p.Down(f.A) {
		p.restart(f)
	}
}

// operate queues a step. Steps run one at a time, because UpdateMaintenance replaces the whole schedule.
func (p *Player) operate(step operatorStep) {
	p.steps = append(p.steps, step)
	if len(p.steps) == 1 {
		p.c.After(0, p.nextStep)
	}
}

func (p *Player) nextStep() {
	p.steps[0](func(err error) {
		// A master rejects the repetition of a step whose answer was lost.
		rejected := errors.Is(err, master.ErrMaintenance) || errors.Is(err, master.ErrInvalid)
		if err != nil && !rejected {
			p.c.After(operatorRetry, p.nextStep)
			return
		}

		p.steps = p.steps[1:]
		if len(p.steps) > 0 {
			p.c.After(0, p.nextStep)
		}
	})
}
