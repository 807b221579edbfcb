package offertest_test

import (
	"errors"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

// This policy should keep prod off spot machines. It has a deliberate bug: it forgets the sub-roles. In your own test, t is the
// *testing.T.
func ExampleCheckPolicyOn() {
	t := &printing{}
	policy := offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool {
		_, spot := g.Attributes().First("spot")
		return !spot || r != "prod"
	}}
	offertest.CheckPolicyOn(t, func() offer.Policy { return policy },
		offertest.Machines(1, "cpus:2;mem:2048"), offertest.Machines(1, "cpus:2;mem:2048", "spot:yes"), offertest.Teams("prod/web", "dev"),
		offertest.EachOffer(func(d offertest.Decision) error {
			if d.Role.Top() == "prod" && d.Attribute(d.Agent, "spot") != "" {
				return errors.New("prod is on a spot machine")
			}
			return nil
		}))
	// Output:
	// offertest: your property: offer 1 (cpus:2; mem:2048 of agent m2) to framework f1 of role prod/web: prod is on a spot machine.
	//
	// The history, under DefaultRules(V2):
	//     agent m2 joins with cpus:2; mem:2048 and the attributes spot=yes
	//     framework f1 joins with role prod/web
	//
	// To repeat it, add the argument:
	//     offertest.History(`
	//         add-agent agent=m2 resources=cpus:2;mem:2048 attributes=spot:yes
	//         add-framework framework=f1 roles=prod/web`)
}
