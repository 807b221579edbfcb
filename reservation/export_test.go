package reservation

import "github.com/proffer-go/proffer/resource"

// Extra returns the copies of shared volumes that are in Used but were not offered.
func (p *Pool) Extra() resource.Resources { return p.extra }
