package replay

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/offer"
)

// rulesForm is the JSON form of an allocator's rules.
type rulesForm struct {
	offer.Rules
	StrictDRF bool `json:",omitempty"`
}

// retiredRules are the keys of switches that tapes have up to revision 19.
const retiredRules = `AcceptSettles BackoffAlone BackoffCap ByPrincipal ChargeUnknownLate CountReservations CountTies DividedShares
	EveryAttribute FilterFloor GuaranteeFirst HintExact Hints HoldFraction HoldTime KeepUnhinted LateWeightLost MinimumAsHad MinimumWaived
	OfferWhileHeld Quota RememberPaused Rescind RescindOnWeights SharedOnce SplitRevocable Triggers TurnRule`

// UnmarshalJSON ignores the retired switches, except that Mesos's quota without hints means Mesos's rules.
func (r *rulesForm) UnmarshalJSON(text []byte) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}

	wasMesos := string(fields["Quota"]) == "1" && string(fields["Hints"]) != "true"
	for _, key := range strings.Fields(retiredRules) {
		delete(fields, key)
	}
	text, err := json.Marshal(fields)
	if err != nil {
		return err
	}

	type withoutMethods rulesForm
	form := withoutMethods{Rules: offer.DefaultRules(offer.V2), StrictDRF: wasMesos} // only package offer can set the mode of rules
	form.PackTasks = false                                                           // older tapes omit it then
	err = strictjson.Unmarshal(text, &form)
	*r = rulesForm(form)
	return err
}

// rules returns the rules that replay a tape. r is nil for a tape up to revision 19 that had the default rules of its time.
func (r *rulesForm) rules() offer.Rules {
	switch {
	case r == nil:
		rules := offer.DefaultRules(offer.V2)
		rules.Coalesce, rules.KeepWhole, rules.PackTasks = 10*time.Millisecond, 0, false
		return rules
	case r.StrictDRF:
		rules := offer.StrictDRF()
		rules.Interval, rules.OfferLifetime, rules.MinAllocatable = r.Interval, r.OfferLifetime, r.MinAllocatable
		rules.Integral, rules.Scarce, rules.Excluded = r.Integral, r.Scarce, r.Excluded
		return rules
	}
	return r.Rules
}
