package replicas_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

// hinting keeps the latest hint of a program.
type hinting struct {
	*program
	hint *offer.Hint
}

type hintingDriver struct {
	framework.HostDriver
	h *hinting
}

func (h *hinting) Registered(d framework.Driver, id offer.FrameworkID, master msg.MasterInfo) {
	h.program.Registered(hintingDriver{d.(framework.HostDriver), h}, id, master)
}

func (d hintingDriver) SetHint(r role.Name, hint *offer.Hint) error {
	d.h.hint = hint
	return d.HostDriver.SetHint(r, hint)
}

// The master holds the resources of an ended task for its service only if the task was still declared.
func TestStoppingTaskIsDeclaredOnlyIfItsReplicaRestarts(t *testing.T) {
	cfg := web(2)
	cfg.Task = func(r replicas.Replica) msg.TaskInfo {
		return msg.TaskInfo{Command: &msg.CommandInfo{Value: r.Version}, Kill: msg.KillPolicy{Grace: time.Minute}}
	}

	c := offertest.New(t, site(v2, "a1 b1")...)
	p := &hinting{program: newProgram(c, cfg)}
	p.open()
	c.Scheduler(p.Framework(), p)
	p.awaitReady(t, time.Minute)

	p.deploy("v2")
	c.Advance(10 * time.Second)
	require.Equal(t, replicas.Stopping, p.replica(0).State)
	require.Len(t, p.hint.Services, 2)

	p.awaitReady(t, 5*time.Minute)
	p.scale(1)
	c.Advance(10 * time.Second)
	require.Equal(t, replicas.Stopping, p.replica(1).State)
	require.Len(t, p.hint.Services, 1)
}
