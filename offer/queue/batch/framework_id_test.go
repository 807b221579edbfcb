package batch_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/transport/host"
)

// This file tests the recipes for a framework's id in docs/transport.md.

const idTimeout = time.Minute

// idSaver saves the id that the master assigns.
type idSaver struct {
	*batch.Scheduler
	save func(offer.FrameworkID)
}

func (s idSaver) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	s.save(id)
	s.Scheduler.Registered(d, id, m)
}

// An idRecipe runs the scheduler of a server.
type idRecipe func(ctx context.Context, jobs *batch.Scheduler) error

func (f *farm) withFixedID(id offer.FrameworkID) idRecipe {
	return func(ctx context.Context, jobs *batch.Scheduler) error {
		return host.RunScheduler(ctx, f.net, msg.FrameworkInfo{ID: id, FailoverTimeout: idTimeout}, jobs, noLog)
	}
}

func (f *farm) withStoredID() idRecipe {
	var stored offer.FrameworkID // in the server's database
	save := func(id offer.FrameworkID) { stored = id }

	return func(ctx context.Context, jobs *batch.Scheduler) error {
		for {
			info := msg.FrameworkInfo{ID: stored, FailoverTimeout: idTimeout}
			err := host.RunScheduler(ctx, f.net, info, idSaver{jobs, save}, noLog)
			if !errors.Is(err, msg.ErrFrameworkRemoved) {
				return err
			}
			save("")
		}
	}
}

// deploy starts a server, which gets the next calls. stop returns the result of its recipe.
func (f *farm) deploy(recipe idRecipe) (stop func() error) {
	jobs, err := batch.New(batch.Config{})
	require.NoError(f, err)
	f.jobs = jobs

	ctx, cancel := context.WithCancel(f.Context())
	ended := make(chan error, 1)
	f.nodes.Go(func() { ended <- recipe(ctx, jobs) })
	time.Sleep(5 * time.Second) // the worker connects, too

	return func() error {
		cancel()
		return <-ended
	}
}

func (f *farm) fillAllSlots() {
	for range 16 {
		f.do("ann", "30m")
	}
	time.Sleep(time.Second)
	require.EqualValues(f, 16, f.running.Load())
}

func (f *farm) timeOfACall() time.Duration {
	began := time.Now()
	require.NoError(f, <-f.do("bob", "0s"))
	return time.Since(began)
}

func TestAFixedIDFreesTheSlotsIfTheMasterRestartsToo(t *testing.T) {
	for _, id := range []offer.FrameworkID{"calls", ""} {
		onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
			stop := f.deploy(f.withFixedID(id))
			f.fillAllSlots()

			f.master.Close()
			require.NoError(f, stop())
			f.startMaster()
			f.deploy(f.withFixedID(id))

			if id == "" {
				require.Greater(f, f.timeOfACall(), idTimeout/2)
			} else {
				require.Less(f, f.timeOfACall(), time.Second)
			}
		})
	}
}

func TestAMasterThatLivesOnRefusesAFixedIDAfterItsTimeout(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		stop := f.deploy(f.withFixedID("calls"))
		require.NoError(f, stop())
		time.Sleep(2 * idTimeout)

		stop = f.deploy(f.withFixedID("calls"))
		require.ErrorIs(f, <-f.do("ann", "0s"), batch.ErrEnded)
		require.ErrorIs(f, stop(), msg.ErrFrameworkRemoved)
	})
}

func TestAStoredIDServesAfterShortAndLongOutages(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		recipe := f.withStoredID()
		stop := f.deploy(recipe)

		for _, outage := range []time.Duration{time.Second, 2 * idTimeout, time.Second} {
			f.fillAllSlots()
			require.NoError(f, stop())
			time.Sleep(outage)

			stop = f.deploy(recipe)
			require.Less(f, f.timeOfACall(), time.Second, outage)
		}
	})
}

func TestServersThatRunTogetherNeedDifferentIDs(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		stopFirst := f.deploy(f.withFixedID("first"))
		short, endless := f.do("ann", "20s"), f.do("ann", "30m")

		f.deploy(f.withFixedID("second"))
		require.Less(f, f.timeOfACall(), time.Second)
		require.NoError(f, <-short)

		f.deploy(f.withFixedID("first"))
		require.ErrorIs(f, <-endless, batch.ErrEnded)
		require.ErrorIs(f, stopFirst(), msg.ErrFailedOver)
	})
}
