package offer_test

import (
	"testing"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestExampleRankingPassesItsCheck(t *testing.T) {
	offertest.CheckPolicyOn(t, prodFirstOffSpot, offertest.Teams("prod/web", "prod-tests", "dev"),
		offertest.Machines(2, "cpus:2;mem:2048"), offertest.Machines(1, "cpus:8;mem:8192", "spot:yes"))
}

func TestExampleSharePassesItsCheck(t *testing.T) {
	offertest.CheckConfig(t, func() offer.Config { return offer.Config{Share: sumOfShares} })
}

func TestExamplePolicyPassesItsCheck(t *testing.T) {
	offertest.CheckPolicy(t, func() offer.Policy { return wholeAgents{} })
}
