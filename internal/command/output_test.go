//go:build unix

package command

import (
	"os/user"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// These types read the output of --json, as a user's program would. They have only the fields that the tests need.
type (
	amountsByName map[string]float64

	taskRow struct {
		ID                msg.TaskID
		Name, State       string
		Ended             bool
		Resources         amountsByName
		Framework         offer.FrameworkID
		Commands          *runs.Counts
		Ports             []int
		Restarts          *int
		Started, Finished time.Time
		ExitStatus        *int     `json:"exit_status"`
		PeakMem           *float64 `json:"peak_mem"`
		CPUSeconds        *float64 `json:"cpu_seconds"`
	}

	agentRow struct {
		Host, State string
		Reserved    map[string]amountsByName
	}

	roleRow struct {
		Guarantee, Limit amountsByName
		PastShare        float64 `json:"past_share"`
	}

	volumeRow struct {
		ID  string
		MiB float64
	}

	usageRow struct {
		Role string
		accounting.Amounts
	}
)

// userName returns the name that the commands print for the user of the tests.
func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "nobody"
}
