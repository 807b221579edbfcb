package queue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
)

// The tests find each bug of testdata/mutants, without the help of the pinned decisions.
func TestMutants(t *testing.T) {
	faults := mutant.Load(t, ".")
	long.Only(t, "builds the package with bugs")
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, finders, name+".txt")
			faults.MustFail(t, name, ".", finders[name+".txt"])
		})
	}
}

// finders names the test that must find each bug.
var finders = map[string]string{
	"endless-stops.txt":           "TestPropertyStopsEnd",
	"no-earmarks.txt":             "TestPropertyLendingCostsOnlyMinRun",
	"no-cross.txt":                "TestPropertyGuaranteesComeBack",
	"stop-in-vain.txt":            "TestPropertyNoStopInVain",
	"reservations-forgotten.txt":  "TestPropertyARestartChangesNoDecision",
	"apart-ignored.txt":           "TestPropertyRandomHistories",
	"drain-skips.txt":             "TestPropertyRandomHistories",
	"front-unwatched.txt":         "TestPropertyRandomHistories",
	"no-inheritance.txt":          "TestPropertyRandomHistories",
	"promised-asks.txt":           "TestPropertyStopsWithFewWorkers",
	"workers-unlimited.txt":       "TestPropertyStopsWithFewWorkers",
	"key-breaks-promise.txt":      "TestNoStopInVainWithASharedKey",
	"claimed-asks.txt":            "TestPropertyGangsGetTheirWorkers",
	"key-limit.txt":               "TestPropertyRandomHistories",
	"targets-without-weights.txt": "TestPropertyMixedRolesGetWhatTheyAreDue",
	"targets-without-tree.txt":    "TestPropertyMixedRolesGetWhatTheyAreDue",
	"one-job-at-a-time.txt":       "TestLargeJobsReachTheirShareSoon",
	"no-move-beside-stops.txt":    "TestPropertyNoPreferredAgentIsLeftFree",
	"guarantee-never-met.txt":     "TestPropertySharesAgreeWithTheAllocator",
	"no-idle-budget.txt":          "TestPropertyOversizedJobsIdleLittle",
	"no-square.txt":               "TestTheCPUsOfASiblingCountByTheSquareOfTheNeed",
	"asks-kept.txt":               "TestPropertyRandomHistories",
}
