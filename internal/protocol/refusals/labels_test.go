package refusals_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/refusals"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func TestNegatedPreemptibleLabelIsLoggedOnce(t *testing.T) {
	for value, lines := range map[string]int{"false": 1, "No": 1, "OFF": 1, "0": 1, "true": 0, "": 0} {
		var text strings.Builder
		log := refusals.NewLog(slog.New(slog.NewTextHandler(&text, nil)))

		var f master.FrameworkReport
		f.Info.Labels = []resource.Label{{Key: "other", Value: new("no")}, {Key: msg.PreemptibleLabel, Value: &value}}
		log.MasterEvent(0, master.FrameworkAdded{Framework: f})
		log.MasterEvent(1, master.FrameworkUpdated{Framework: f})

		require.Equal(t, lines, strings.Count(text.String(), "remove the label"), value)
		require.NotContains(t, text.String(), refusals.Message)
	}
}
