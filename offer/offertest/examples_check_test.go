package offertest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestPairUnderFaults(t *testing.T) {
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(exampletest.Info, &pair{on: map[string]msg.TaskID{}})
		return func() error {
			if tasks := c.Tasks(); len(tasks) == 2 && tasks[0].Agent == tasks[1].Agent {
				return fmt.Errorf("both servers run on %s", tasks[0].Agent)
			}
			return exampletest.Running(c, 2)()
		}
	})
}

func TestDurableUnderFaults(t *testing.T) {
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		disk := &saved{}
		c.Scheduler(exampletest.Info, durable{disk: disk})
		c.AllowRestart(exampletest.Info.Name, func() framework.Scheduler { return durable{disk: disk} })
		return func() error {
			if disk.state != msg.TaskFinished {
				return fmt.Errorf("the job is %s", disk.state)
			}
			return nil
		}
	}, offertest.WithTasks(offertest.RunFor(2*time.Minute)))
}

func TestFirstComePassesCheckPolicy(t *testing.T) {
	offertest.CheckPolicy(t, firstCome)
}

// The two other policies of the DRF paper have all properties that its table gives them.
func TestThePapersPoliciesPassCheckFairness(t *testing.T) {
	long.Only(t, "searches the properties of two policies")
	offertest.CheckFairness(t, func() offer.Config { return offer.Config{Share: assetFairness} },
		offertest.SharingIncentive, offertest.BottleneckFairness, offertest.ResourceMonotonicity)
	offertest.CheckFairness(t, func() offer.Config { return offer.Config{Policy: &ceei{}} },
		offertest.StrategyProofness, offertest.PopulationMonotonicity, offertest.ResourceMonotonicity)
}

func TestCEEIPassesCheckPolicy(t *testing.T) {
	offertest.CheckPolicy(t, func() offer.Policy { return &ceei{} })
}

// A bubble needs a test, so go test cannot run this example by itself.
func TestExampleLive(t *testing.T) {
	yourTest = t
	ExampleLive()
}
