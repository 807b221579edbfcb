package inproc_test

import (
	"flag"
	"os"

	"github.com/proffer-go/proffer/internal/test/long"
)

// Each case of this package's properties runs a cluster for hours. So the short tests try fewer than package long sets.
func init() {
	if !long.AllCases() && os.Getenv("RAPID_CHECKS") == "" {
		if err := flag.Set("rapid.checks", "5"); err != nil {
			panic(err)
		}
	}
}
