package released_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/master"
)

// Released programs send these texts, and search answers for them to decide about a retry or the meaning of a refusal. Both ends share
// each constant, so other tests would pass after a change, but a cluster with two releases would break.
func TestTextsThatReleasesReadStayTheSame(t *testing.T) {
	for released, now := range map[string]string{
		"master: a change is under way":   master.ErrBusy.Error(),
		"master: full":                    master.ErrFull.Error(),
		" The request has had no effect.": httpclient.NoEffect,
		"There is nothing at this path.":  httpclient.NoSuchPath,
		"This agent serves":               httpclient.AgentServes,
		"Framework has been removed by ":  taskmeta.RemovedBy,

		"Command exited with status ":     taskmeta.CommandPrefix + taskmeta.ExitedWithStatus,
		"Command terminated with signal ": taskmeta.CommandPrefix + taskmeta.TerminatedWithSignal,

		"is a command, but this agent only runs Go functions": taskmeta.OnlyFunctions,

		"linking a volume failed: ":                                  taskmeta.VolumeFailure,
		"repair its disk":                                            taskmeta.CureBrokenVolume,
		"put the volume's directory back there":                      taskmeta.CureReplacedVolume,
		"mount its disk, or give the volume up if that disk is lost": taskmeta.CureMissingVolume,
	} {
		assert.Equal(t, released, now)
	}
}
