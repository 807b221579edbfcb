package inproc_test

import (
	"flag"
	"os"
)

// Each case of this package's properties runs a cluster for hours. So the short tests try fewer than package long sets.
func init() {
	if os.Getenv("PROFFER_TESTS") == "" && os.Getenv("RAPID_CHECKS") == "" {
		if err := flag.Set("rapid.checks", "5"); err != nil {
			panic(err)
		}
	}
}
