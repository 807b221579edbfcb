package batch_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// mockDriver is a Driver as a program's unit test writes it.
type mockDriver struct {
	framework.Driver
	accepted []msg.OfferID
}

func (*mockDriver) Decline(msg.Filters, ...msg.OfferID) error { return nil }
func (*mockDriver) Reconcile(...msg.TaskRef) error            { return nil }
func (*mockDriver) Revive(...role.Name) error                 { return nil }
func (*mockDriver) Suppress(...role.Name) error               { return nil }
func (*mockDriver) SetHint(role.Name, *offer.Hint) error      { return nil }

func (d *mockDriver) Accept(offers []msg.OfferID, _ []msg.Operation, _ msg.Filters) error {
	d.accepted = append(d.accepted, offers...)
	return nil
}

func TestHostsTakeAgentIDsOfAnyForm(t *testing.T) {
	jobs, err := batch.New(batch.Config{StoredLaunches: true}) // so it looks for no earlier tasks
	require.NoError(t, err)

	driver := &mockDriver{}
	jobs.Registered(driver, "f", msg.MasterInfo{})

	cpu := resource.MustParse("cpus:1")
	job := queue.Job{ID: "job", Role: "r", Needs: cpu, Hosts: []offer.AgentID{"a2"}}
	require.NoError(t, jobs.Submit(job, msg.TaskInfo{Command: &msg.CommandInfo{Value: "true"}}))

	jobs.ResourceOffers(driver, []msg.Offer{
		{ID: "o1", Agent: "a1", Hostname: "one", Role: "r", Resources: cpu.Allocate("r")},
		{ID: "o2", Agent: "a2", Hostname: "two", Role: "r", Resources: cpu.Allocate("r")},
	})
	require.Equal(t, []msg.OfferID{"o2"}, driver.accepted, jobs.Explain("job"))
}
