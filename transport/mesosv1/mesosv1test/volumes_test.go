package mesosv1test_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// writers tries a task with the same volume on each offer.
type writers struct {
	framework.NopScheduler
	launches atomic.Int32
}

func (s *writers) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		task := msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(s.launches.Load())), Resources: resource.MustParse("cpus:1"), Command: &msg.CommandInfo{Value: "db"}}
		if p.Launch(task, framework.Volume{ID: "data", MiB: 10}) {
			s.launches.Add(1)
			_ = d.UpdateFramework(info) // the master chooses the form of its events again
		}
		_ = p.Answer()
	}
}

func TestPlanSeesBusyVolumesOverHTTP(t *testing.T) {
	c, s := mesosv1test.New(t), &writers{}
	go host.RunScheduler(t.Context(), &mesosv1.Client{URL: c.URL()}, info, s)
	c.AwaitTask("0", msg.TaskRunning)
	c.Advance(20 * time.Second)
	require.EqualValues(t, 1, s.launches.Load())
}
