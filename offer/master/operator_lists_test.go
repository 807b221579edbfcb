package master_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

func weightList(n int) (list []role.Weight) {
	for i := range n {
		list = append(list, role.Weight{Role: role.Name(fmt.Sprintf("r%05d", i)), Weight: float64(n + 1)})
	}
	return list
}

func setWeightList(n int) msg.OperatorCall { return msg.UpdateWeights{Weights: weightList(n)} }

func setLimitList(n int) msg.OperatorCall {
	var call msg.UpdateQuota
	limit, _ := quota.Parse("r", "", fmt.Sprint("cpus:", n))
	for _, w := range weightList(n) {
		limit.Role = w.Role
		call.Configs = append(call.Configs, limit)
	}
	return call
}

func machineList(n int) (list []msg.MachineID) {
	for i := range n {
		list = append(list, msg.MachineID{Hostname: fmt.Sprintf("m%05d", i)})
	}
	return list
}

func scheduleList(n int) msg.OperatorCall {
	window := msg.MaintenanceWindow{Machines: machineList(n), Window: offer.Window{Duration: time.Hour}}
	return msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{window}}
}

func startList(n int) msg.OperatorCall { return msg.StartMaintenance{Machines: machineList(n)} }
func stopList(n int) msg.OperatorCall  { return msg.StopMaintenance{Machines: machineList(n)} }

func reserveList(n int) msg.OperatorCall {
	var all resource.Resources
	for _, w := range weightList(n) {
		one, _ := resource.MustParse("cpus:1").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: w.Role})
		all = all.Add(one)
	}
	return msg.ChangeAgent{Agent: "a.example", Op: reservation.Reserve{Resources: all}}
}

// operateUnchecked is like operate, without the rig's checks, which are slow for long lists.
func (r *rig) operateUnchecked(call msg.OperatorCall) error {
	require.NoError(r.t, r.m.Step(r.now, msg.Operate{Call: call}))
	for r.m.Ready(&r.rd) && len(r.rd.Commits) > 0 {
		r.commit(r.rd.Commits[0])
	}

	require.NoError(r.t, r.rd.Resign)
	require.Len(r.t, r.rd.Answers, 1)
	return r.rd.Answers[0].Err
}

func TestNoListOfAnOperatorEndsTheMaster(t *testing.T) {
	long.Only(t, "has lists of 10,000 entries")

	many := master.Bounds{Machines: 20_000}
	scheduled := []msg.OperatorCall{scheduleList(5000), scheduleList(10_001)}
	down := append(scheduled, startList(5000), msg.StartMaintenance{Machines: machineList(10_001)[5000:]})

	for name, list := range map[string]struct {
		call   func(n int) msg.OperatorCall
		limit  int
		bounds master.Bounds
		before []msg.OperatorCall
	}{
		"weights":        {call: setWeightList, limit: 9999},
		"quota":          {call: setLimitList, limit: 9998},
		"schedule":       {call: scheduleList, limit: 3000},
		"large schedule": {call: scheduleList, limit: 9998, bounds: many},
		"start":          {call: startList, limit: 9999, bounds: many, before: scheduled},
		"stop":           {call: stopList, limit: 9998, bounds: many, before: down},
		"reserve":        {call: reserveList, limit: 20, bounds: master.Bounds{Resources: 20}},
	} {
		for n := list.limit - 1; n <= list.limit+2; n++ {
			t.Run(fmt.Sprint(name, " ", n), func(t *testing.T) {
				cfg := master.Config{Entropy: [16]byte{1}, Node: "master", Bounds: list.bounds}
				cfg.Allocator.Rules = offer.DefaultRules(offer.V2)
				r := newRigOn(t, registry.NewMemory(), cfg)
				r.agent("a", "cpus:100")
				for _, call := range list.before {
					require.NoError(t, r.operateUnchecked(call))
				}

				before := r.store.Revision()
				err := r.operateUnchecked(list.call(n))
				if n > list.limit {
					require.Error(t, err)
					require.Equal(t, before, r.store.Revision())
					return
				}
				require.NoError(t, err)

				r.m, err = master.New(cfg) // the next leader must accept what is stored
				require.NoError(t, err)
				require.NoError(t, r.m.Step(r.now, registry.Load(t.Context(), r.store)))
				r.m.Ready(&r.rd)
				r.commit(r.rd.Commits[0])
				require.True(t, r.m.Leading())
			})
		}
	}
}

func TestWeightsOfTheConfigMustFitIntoACommit(t *testing.T) {
	_, err := master.New(master.Config{Entropy: [16]byte{1}, Weights: weightList(registry.MaxOps)})
	require.ErrorIs(t, err, registry.ErrBound)
}

func TestAListIsUndoneIfOthersTakeItsRoomDuringTheCommit(t *testing.T) {
	for _, list := range []func(int) msg.OperatorCall{setWeightList, setLimitList} {
		r := newRig(t, func(c *master.Config) { c.Allocator.Bounds.Roles = 6 })
		require.NoError(t, r.operate(list(2)))
		before := r.m.Remembered()

		r.hold()
		require.NoError(t, r.step(msg.Operate{Call: list(5)}))
		require.Len(t, r.commits, 1)
		r.scheduler("s", info("ann", "bob"))
		r.releaseAll()

		require.ErrorIs(t, r.answer[1].Err, offer.ErrTooMany)
		require.Equal(t, before, r.m.Remembered()) // the rig compares that with the store
		require.NoError(t, r.operate(list(3)))
	}
}

func TestHalfLifeAloneNamesTheCure(t *testing.T) {
	_, err := master.New(master.Config{Entropy: [16]byte{1}, Allocator: offer.Config{Rules: offer.Rules{HalfLife: time.Hour}}})
	require.ErrorContains(t, err, "start from DefaultRules")
}
