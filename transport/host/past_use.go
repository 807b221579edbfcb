package host

import (
	"context"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// PastUse returns the past use of a live master, for [MasterNode.RestorePastUse] at the next leader. After Run has returned, it is the use
// at that moment. The error is ErrEnded or the context's.
func (n *MasterNode) PastUse(ctx context.Context) ([]offer.PastUse, error) {
	if last := n.lastPastUse.Load(); last != nil {
		return *last, nil
	}
	read := make(chan []offer.PastUse, 1)
	if err := n.Do(ctx, func(m *master.Machine) { read <- m.PastUse() }); err != nil {
		return nil, err
	}
	return <-read, nil
}

// RestorePastUse gives a master the past use that a former leader has stored; age is the time since then. Call it once, soon after
// the master has begun to lead.
func (n *MasterNode) RestorePastUse(use []offer.PastUse, age time.Duration) {
	n.push(item{in: msg.RestorePastUse{Use: use, Age: age}})
}
