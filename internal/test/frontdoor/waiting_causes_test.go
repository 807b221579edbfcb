package frontdoor_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Each scene also follows the advice, and the task must then start.
func TestAWarningNamesWhatARawSchedulerLacks(t *testing.T) {
	lab := msg.FrameworkInfo{Roles: []role.Name{"lab"}}
	data := []framework.Volume{{ID: "data"}}

	for cure, row := range map[string]struct {
		info    msg.FrameworkInfo
		needs   string
		volumes []framework.Volume
		fix     func(*msg.FrameworkInfo)
	}{
		"GPUResources":    {lab, "cpus:1;gpus:1", nil, func(f *msg.FrameworkInfo) { f.Capabilities.GPUResources = true }},
		"SharedResources": {lab, "cpus:1", data, func(f *msg.FrameworkInfo) { f.Capabilities.SharedResources = true }},
		"FrameworkInfo.Roles": {msg.FrameworkInfo{Capabilities: msg.Capabilities{SharedResources: true}}, "cpus:1", data,
			func(f *msg.FrameworkInfo) { f.Roles = lab.Roles }},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log logbook
			c := start(t, proffer.Config{}, log.option())
			addSmallAgents(t, c, nil, "plain")
			_, err := c.AddAgent(proffer.Agent{Name: "gpu", Resources: "cpus:1;mem:64;gpus:1"})
			if err != nil {
				t.Skip("the environment hides all gpus: ", err)
			}
			require.NoError(t, c.CreateVolume(t.Context(), "plain", "lab", "data", 10))

			launches := func(info msg.FrameworkInfo) (launched bool) {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
				defer cancel()

				task := msg.TaskInfo{ID: "task", Resources: resource.MustParse(row.needs), Executor: &msg.ExecutorInfo{ID: "any"}}
				launch := func(_ framework.Driver, p *framework.Planner) { launched = launched || p.Launch(task, row.volumes...) }
				require.NoError(t, c.RunScheduler(ctx, info, repeater{act: launch}))
				return launched
			}

			require.False(t, launches(row.info), cure)
			require.Regexp(t, "a task keeps fitting no offer.*"+cure, log.String())

			row.fix(&row.info)
			require.True(t, launches(row.info), cure)
		})
	}
}

func TestAnAgentNeedsANameAfterJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := joinInProcess(t, start(t, proffer.Config{})).AddAgent(proffer.Agent{})
		require.ErrorContains(t, err, "Name")
	})
}
