package runs

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/registry"
)

const (
	pastUseKey   = accounting.Prefix + "past" // a storedPastUse
	pastUseBytes = 256 << 10                  // beyond it, the smallest shares are left out
)

// storedPastUse is what the allocator remembers for --half-life.
type storedPastUse struct {
	At  offer.Time      `json:"at"`
	Use []offer.PastUse `json:"use"`
}

// restorePastUse gives a new leader the past use that the former one has stored.
func (h *Host) restorePastUse(data map[string][]byte) {
	text, stored := data[pastUseKey]
	if !stored || h.usage.meter.Loaded() {
		return
	}
	var past storedPastUse
	if err := json.Unmarshal(text, &past); err != nil {
		h.Log.Warn("cannot read the stored past use, so all users begin without any", "cause", err)
		return
	}
	h.Master.RestorePastUse(past.Use, h.usage.now().Sub(past.At))
}

// withPastUse adds the past use to a commit, if the master has any.
func (h *Host) withPastUse(ctx context.Context, ops []registry.Op) []registry.Op {
	if h.Master == nil {
		return ops
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	use, _ := h.Master.PastUse(ctx) // after an error the stored one stays
	if len(use) == 0 {
		return ops
	}
	use = slices.SortedStableFunc(slices.Values(use), func(a, b offer.PastUse) int { return cmp.Compare(b.Share, a.Share) })
	past, room := storedPastUse{At: h.usage.now()}, pastUseBytes
	for _, u := range use {
		if size := len(encode(u)) + 1; size <= room {
			past.Use, room = append(past.Use, u), room-size
		}
	}
	return append(ops, registry.Op{Key: pastUseKey, Value: encode(past)})
}
