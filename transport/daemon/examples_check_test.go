package daemon_test

import (
	"testing"

	"github.com/proffer-go/proffer/offer/offertest"
)

func TestExamplePassesCheckPolicy(t *testing.T) {
	offertest.CheckPolicyOn(t, prodFirst, offertest.Teams("prod", "dev"), offertest.Machines(2, "cpus:2;mem:1024"))
}
