package guard_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Package long fixes the seed of property tests, so that go test gives everybody the same result.
func TestPropertyTestsHaveAFixedSeed(t *testing.T) {
	t.Chdir(projectRoot)
	const fixer = `"` + modulePath + `/internal/test/long"`
	draws := []string{"rapid.Check(", "rapid.MakeCheck(", "offertest.CheckPolicy", "offertest.CheckConfig", "queuetest.Check"}
	random, fixed := map[string]bool{}, map[string]bool{}
	for name, text := range testFiles(t) {
		dir := filepath.Dir(name)
		random[dir] = random[dir] || slices.ContainsFunc(draws, func(call string) bool { return strings.Contains(text, call) })
		fixed[dir] = fixed[dir] || strings.Contains(text, fixer)
	}
	for dir := range random {
		if random[dir] && !fixed[dir] {
			t.Errorf("the tests of %s draw fresh seeds; add to one of them: import _ %s", dir, fixer)
		}
	}
}
