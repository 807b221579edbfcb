package mesosv1

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// Executors of frameworks that checkpoint are told how long to look for their agent.
func TestEnvOfCheckpointingFramework(t *testing.T) {
	api := WrapAgent(nil, "127.0.0.1:5051", Options{})
	env := api.Env(agent.Start{Framework: msg.FrameworkInfo{Checkpoint: true}, RecoveryTimeout: 15 * time.Minute})
	require.Subset(t, env, []msg.EnvVar{{Name: "MESOS_CHECKPOINT", Value: "1"}, {Name: "MESOS_RECOVERY_TIMEOUT", Value: "15mins"},
		{Name: "MESOS_SUBSCRIPTION_BACKOFF_MAX", Value: "2secs"}})
}

// Durations in the environment have Mesos's units.
func TestDurationText(t *testing.T) {
	for d, text := range map[time.Duration]string{5 * time.Second: "5secs", 15 * time.Minute: "15mins", 90 * time.Minute: "90mins", 1500: "1500ns",
		336 * time.Hour: "2weeks", 0: "0ns"} {
		require.Equal(t, text, durationText(d))
		back, err := parseDuration(text)
		require.NoError(t, err)
		require.Equal(t, d, back)
	}
	half, err := parseDuration("1.5secs")
	require.NoError(t, err)
	require.Equal(t, 1500*time.Millisecond, half)
	for _, bad := range []string{"", "5", "secs", "5 secs", "-5secs", "5s", "1e300weeks", "NaNsecs"} {
		_, err := parseDuration(bad)
		require.Error(t, err, bad)
	}
}
