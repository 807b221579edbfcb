package msg

import (
	"time"

	"github.com/proffer-go/proffer/offer"
)

// RestorePastUse gives a master the past use that a former leader has had, Age ago. A master without a half-life ignores it.
type RestorePastUse struct {
	Use []offer.PastUse
	Age time.Duration
}

func (RestorePastUse) isInput() {}
