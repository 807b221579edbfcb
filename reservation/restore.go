package reservation

import (
	"fmt"

	"github.com/proffer-go/proffer/resource"
)

// Saved returns the part of total that an agent must store to survive a restart: its persistent volumes and dynamic reservations. Pass it
// to [Restore] at the next start. It has one copy of each shared volume, and no resources with a ProviderID.
func Saved(total resource.Resources) resource.Resources {
	return once(total.Filter(isSaved))
}

func isSaved(r resource.Resource) bool {
	return r.ProviderID == "" && (r.IsDynamicallyReserved() || r.IsPersistentVolume())
}

// Restore reapplies saved reservations and volumes to stated, the resources that a restarted agent is configured with, and returns the
// agent's total. saved comes from [Saved]; other entries in it are ignored. If the agent no longer has enough resources for them, the error
// wraps [ErrIncompatible], and stated is returned unchanged.
func Restore(stated, saved resource.Resources) (resource.Resources, error) {
	total := stated
	for r := range saved.All() {
		if !isSaved(r) {
			continue
		}
		made, err := collect(r)
		if err != nil {
			return stated, fmt.Errorf("restore: %w", err)
		}
		base, err := collect(baseOf(r))
		if err != nil {
			return stated, fmt.Errorf("restore: %w", err)
		}
		rest, err := total.Sub(base)
		if err != nil {
			return stated, fmt.Errorf("restore: %w: %s was made of %s, which is not there; state it again",
				ErrIncompatible, cite(r), cite(base))
		}
		total = rest.Add(made)
	}
	return total, nil
}

// baseOf returns the stated resource that r was made from, without dynamic reservations and volume.
func baseOf(r resource.Resource) resource.Resource {
	base := plainDisk(r)
	base.Reservations = nil
	if len(r.Reservations) > 0 && r.Reservations[0].Type == resource.Static {
		base.Reservations = r.Reservations[:1]
	}
	return base
}
