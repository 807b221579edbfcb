package next

import (
	"encoding/hex"
	"strings"

	"github.com/proffer-go/proffer/drf"
)

// SetPast tells the orders the past shares of all roles and principals. With own, ofRole returns the past of the role's own clients,
// which compete with its sub-roles. Orders of other packages are not told.
func (o *Order) SetPast(ofRole func(role string, own bool) float64, ofPrincipal func(role, principal string) float64) {
	if s, ours := o.byRole.(*drf.Sorter); ours {
		s.SetPast(func(path string) float64 { return ofRole(strings.CutSuffix(path, "/.")) })
	}
	for i := range o.roles {
		r := &o.roles[i]
		s, ours := r.order.(*drf.Sorter)
		if !ours || !o.rules.ByPrincipal {
			continue
		}
		s.SetPast(func(path string) float64 {
			name, isPrincipal := strings.CutPrefix(path, "p")
			if !isPrincipal || strings.Contains(name, "/") { // it is the path of a client
				return 0
			}
			principal, _ := hex.DecodeString(name) // path has encoded it
			return ofPrincipal(r.name, string(principal))
		})
	}
}

// SetPastOf is like SetPast for one role.
func (o *Order) SetPastOf(role string, own bool, share float64) {
	if own {
		role += "/."
	}
	if s, ours := o.byRole.(*drf.Sorter); ours {
		s.SetPastOf(role, share)
	}
}
