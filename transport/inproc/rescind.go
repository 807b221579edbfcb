package inproc

import (
	"errors"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// rescind takes back the offers that a Rescind waits for. It does what an operator could do: it deactivates the offer's agent for a
// moment.
func (p *Player) rescind(o host.Observation) {
	sent, _ := o.What.(host.Sent)
	offers, _ := sent.Body.(msg.Offers)
	for _, made := range offers.Offers {
		i := slices.IndexFunc(p.lasting, func(l *lasting) bool { return l.Kind == Rescind && l.said < max(l.Number, 1) })
		if i < 0 {
			return
		}
		p.lasting[i].said++
		p.c.After(0, func() {
			p.c.Submit(msg.DeactivateAgent{Agent: made.Agent}, func(error) {
				p.c.After(0, func() { p.reactivate(made.Agent) })
			})
		})
	}
}

// reactivate allows offers of an agent again. It retries until a master has done it, or knows that the agent is gone.
func (p *Player) reactivate(id offer.AgentID) {
	p.c.Submit(msg.ReactivateAgent{Agent: id}, func(err error) {
		if err != nil && !errors.Is(err, master.ErrNoAgent) {
			p.c.After(5*time.Second, func() { p.reactivate(id) })
		}
	})
}
