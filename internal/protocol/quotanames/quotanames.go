// Package quotanames finds a quota on a name such as cpu or memory, which would limit nothing where the agents have cpus and mem.
package quotanames

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

// Doubtful returns the sorted names in a quota that are almost predefined ones. A quota that also has the predefined name means both.
func Doubtful(c quota.Config) (names []string) {
	var written []string
	for name := range c.Guarantees.All() {
		written = append(written, name)
	}
	for name := range c.Limits.All() {
		written = append(written, name)
	}
	slices.Sort(written)

	for _, name := range slices.Compact(written) {
		if meant := resource.NearPredefined(name); meant != "" && !slices.Contains(written, meant) {
			names = append(names, name)
		}
	}
	return names
}

// Refusal returns the error for a doubtful name that no agent has.
func Refusal(c quota.Config, name string) error {
	return fmt.Errorf("quota of role %s: %w: no agent has %q, so write %q; if it is a resource of your own, name both",
		c.Role, resource.ErrName, name, resource.NearPredefined(name))
}
