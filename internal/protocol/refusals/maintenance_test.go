package refusals_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/refusals"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

func TestMaintenanceWarnsOfAnAgentThatMatchesByHalf(t *testing.T) {
	var logged bytes.Buffer
	c := inproc.NewCluster(1)
	defer c.Close()

	log := refusals.NewLog(slog.New(slog.NewTextHandler(&logged, nil)))
	c.Observe(func(o host.Observation) {
		if e, ok := o.What.(host.MasterEvent); ok {
			log.MasterEvent(o.Time, e.Event)
		}
	})
	m := c.AddMaster(master.Config{})

	news := func() string {
		defer logged.Reset()
		c.Advance(5 * time.Second)
		return logged.String()
	}
	add := func(name, address string) {
		c.AddAgent(msg.Node(name), msg.AgentInfo{Hostname: name, IP: address}, nil)
	}
	plan := func(machines ...msg.MachineID) string {
		window := msg.MaintenanceWindow{Machines: machines, Window: offer.Window{Start: 1, Duration: offer.Endless}}
		require.NoError(t, c.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{window}}))
		return news()
	}
	takeDown := func(machines ...msg.MachineID) string {
		require.NoError(t, c.Operate(msg.StartMaintenance{Machines: machines}))
		return news()
	}

	right := msg.MachineID{Hostname: "w1", IP: "192.0.2.1"}
	add(right.Hostname, right.IP)
	require.Empty(t, news())
	for _, machine := range []msg.MachineID{right, {Hostname: "W1."}, {IP: right.IP}, {Hostname: "other", IP: "192.0.2.9"}} {
		require.Empty(t, plan(machine))
	}

	otherName := msg.MachineID{Hostname: "w1.example", IP: right.IP}
	require.Contains(t, plan(msg.MachineID{Hostname: "W1", IP: "192.0.2.9"}), "is on w1/192.0.2.1")
	require.Contains(t, plan(otherName), "is on w1/192.0.2.1")
	require.Empty(t, plan(otherName), "nothing has changed")
	require.Regexp(t, "WARN.*is DOWN, but agent .* is on w1/192.0.2.1", takeDown(otherName))
	require.Len(t, m.Machine().Agents(), 1)

	// The warning's cure works.
	require.Empty(t, plan(otherName, right))
	require.NotContains(t, takeDown(right), "does not apply")
	require.Empty(t, m.Machine().Agents())

	for i := range 22 {
		add(fmt.Sprint("late", i), right.IP)
	}
	require.Contains(t, news(), "is on late21/192.0.2.1")
	require.Contains(t, plan(otherName, right, msg.MachineID{Hostname: "third", IP: right.IP}), "and 2 more")
}
