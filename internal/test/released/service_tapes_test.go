package released_test

import (
	"archive/tar"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/replay"
)

// Tapes of revision 11 play to their ends. They have replicas with volumes, which are scaled, abandoned and rolled out.
// The agents now check a volume's directory at each launch. The master no longer takes an ended service for an ordinary task, so it
// differs from the cycle after such an end.
func TestTapesOfRevision11Replay(t *testing.T) {
	const archive = "3f4e9d6f/tapes.tar.gz"
	replayAll(t, archive, "agent", "master")

	steps := masterStepsUntilDifference(t, archive)
	require.Len(t, steps, 199)
	require.IsType(t, msg.Tick{}, steps[198].Input)

	envelope, _ := steps[196].Input.(msg.Envelope)
	update, _ := envelope.Body.(msg.StatusUpdate)
	require.Equal(t, msg.TaskID("db-0-17-77af7f58"), update.Status.Task)
	require.Equal(t, msg.TaskKilled, update.Status.State)
}

// Tapes of revision 12 replay. They have a clustered service that crashes and is resized, beside calls.
func TestTapesOfRevision12Replay(t *testing.T) { replayAll(t, "6d8f5c36/tapes.tar.gz") }

// masterStepsUntilDifference returns the steps of an archive's master, up to and including the first that differs. Like replayAll, it
// allows a difference where the master announced a framework to all agents.
func masterStepsUntilDifference(t *testing.T, archive string) (steps []replay.Step) {
	for h, text := range archived(t, archive) {
		if h.Typeflag != tar.TypeReg {
			continue
		}

		r, err := replay.NewReader(text)
		require.NoError(t, err, h.Name)
		if r.Header().Master == nil {
			continue
		}

		p, err := replay.NewPlayer(r, replay.Known{})
		require.NoError(t, err, h.Name)
		for {
			step, err := p.Next()
			steps = append(steps, step)

			if !errors.Is(err, replay.ErrDiffers) {
				require.NoError(t, err, h.Name)
			} else if !announcesFramework(step.Input) {
				return steps
			}
		}
	}
	return nil
}
