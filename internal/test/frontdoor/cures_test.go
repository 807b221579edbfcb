package frontdoor_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Each of these tests makes a mistake, and then follows the advice that it gets.

func TestAdviceForThePortsOfAJobWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		addAgent(t, c, "a", shout.Executor(upper))
		call := func(ports resource.Resources) error {
			_, err := shout.Do(t.Context(), c.Jobs(), queue.Job{Needs: resource.MustParse("cpus:1").Add(ports)}, "")
			return err
		}

		_, err := resource.Parse("ports:2")
		require.ErrorContains(t, err, "write ports:[31000-32000]")

		err = call(resource.MustParse("ports:[31000-32000]"))
		require.ErrorContains(t, err, "batch.Port(n)")
		require.NoError(t, call(batch.Port(31005)))

		require.ErrorContains(t, err, `resource.MustParse("ports:2", resource.ForeignNames())`)
		require.NoError(t, call(resource.MustParse("ports:2", resource.ForeignNames())))
	})
}

func TestAdviceForAReservationWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		_, err := c.AddAgent(proffer.Agent{Name: "a", Resources: "cpus:4"})
		require.NoError(t, err)

		for caller, advised := range map[string]string{"": "ops", "ann": "ann"} {
			reserve := func(r resource.Resources) error {
				return c.Master().Operate(t.Context(), caller, msg.ChangeAgent{Agent: "a", Op: reservation.Reserve{Resources: r}})
			}

			err := reserve(resource.MustParse("cpus(db):2"))
			require.ErrorIs(t, err, reservation.ErrNotDynamic)
			require.ErrorContains(t, err, `resource.MustParse("cpus(db):2", resource.DynamicBy("`+advised+`"))`)
			require.NoError(t, reserve(resource.MustParse("cpus(db):2", resource.DynamicBy(advised))))
		}
	})
}

func TestAdviceForTheQuotaOfASubRoleWorks(t *testing.T) {
	limit, err := quota.Parse("eng/web", "", "cpus:1")
	require.NoError(t, err)

	setUnder := func(rules offer.Rules) error {
		a, err := offer.New(offer.Config{Rules: rules})
		require.NoError(t, err)
		return a.SetQuota(0, []quota.Config{limit}, false)
	}

	require.ErrorContains(t, setUnder(offer.StrictDRF()), "DefaultRules(V2)")
	require.NoError(t, setUnder(offer.DefaultRules(offer.V2)))
}

func TestAdviceForTheMinimumOfAnOfferWorks(t *testing.T) {
	phone := resource.MustParse("phones:1").Quantities()
	ask := func(minimum map[role.Name][]resource.Quantities) ([]offer.Offer, string) {
		a, err := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
		require.NoError(t, err)
		require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "rack", Total: resource.MustParse("cpus:4;mem:8192;phones:6")}))
		require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "lab", Roles: []role.Name{"tests"}, MinAllocatable: minimum}))
		require.NoError(t, a.Charge(0, offer.Allocation{Framework: "lab", Role: "tests", Agent: "rack"}, resource.MustParse("cpus:4")))
		require.NoError(t, a.SetHint(0, "lab", "tests", &offer.Hint{Unit: phone, Count: 6}))

		var made offer.Batch
		a.Poll(offer.Time(time.Second), &made)
		return made.Offers, a.Explain("lab", "tests", "rack").Reason
	}

	offers, reason := ask(nil)
	require.Empty(t, offers)
	require.Contains(t, reason, "(cpus:0.01; mem:32); a framework can set a lower MinAllocatable")

	offers, _ = ask(map[role.Name][]resource.Quantities{"tests": {phone}})
	require.NotEmpty(t, offers)
}
