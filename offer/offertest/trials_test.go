package offertest_test

import (
	"testing"

	"github.com/proffer-go/proffer/offer/offertest"
)

// The last trial offer leaves half of m4 for a rival. Explain must not promise that room, or the check blames a correct policy.
func TestRoomThatATrialSparesIsNoFaultOfThePolicy(t *testing.T) {
	offertest.ReplayPolicy(t, noProdOnSpot, `
pause
add-agent agent=m1 resources=cpus:8;mem:8192
add-agent agent=m3 resources=cpus:4;mem:4096 attributes=spot:yes
add-agent agent=m2 resources=cpus:8;mem:8192
add-agent agent=m4 resources=cpus:4;mem:4096 attributes=spot:yes
add-framework framework=f2 roles=dev,prod/web
charge agent=m1 framework=f2 role=dev resources=cpus:2;mem:2048
resume
accept n=6 op=reserve
advance for=1s
decline for=1s
decline n=3 for=500ms
advance for=1s`)
}
