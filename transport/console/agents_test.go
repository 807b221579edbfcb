package console

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

func TestAgentThatARunAvoidsIsInTrouble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startLab(t, master.Config{}, Options{}, "cpus:4;mem:1024")
		time.Sleep(10 * time.Second)

		avoids := fmt.Sprintf(`[{"run":"r7","agent":%q}]`, viewOf[list[agentRow]](l, "", "agents").Rows[0].ID)
		info := msg.FrameworkInfo{User: "ann", Roles: []role.Name{"lab"}, Labels: []resource.Label{{Key: admin.AvoidsLabel, Value: &avoids}}}
		l.nodes.Go(func() { _ = host.RunScheduler(l.ctx, l.network, info, framework.NopScheduler{}) })
		time.Sleep(10 * time.Second)

		require.Contains(t, viewOf[list[agentRow]](l, "", "agents").Rows[0].Trouble, "the run r7 of ann avoids it")
	})
}
