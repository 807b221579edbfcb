package keep

import (
	"math"

	"github.com/proffer-go/proffer/offer/internal/fairshare"
)

// winners sums up who has got something of the filled model. So no client has to look at all others to explain its wait.
type winners struct {
	user         *fairshare.Node // one of their users; nil if there is none
	severalUsers bool
	topPriority  int
}

func (m *model) findWinners() winners {
	w := winners{topPriority: math.MinInt}

	for c := range all(m.k.clients) {
		x := &m.clients[c.index]

		if !x.node.Got().IsZero() {
			w.topPriority = max(w.topPriority, c.Priority)
		}

		if !x.user.Got().IsZero() {
			w.severalUsers = w.hasOtherThan(x.user)
			w.user = x.user
		}
	}

	return w
}

// hasOtherThan reports whether another user has got something.
func (w winners) hasOtherThan(user *fairshare.Node) bool {
	return w.severalUsers || w.user != nil && w.user != user
}
