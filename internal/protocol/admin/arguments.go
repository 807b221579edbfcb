package admin

import (
	"fmt"
	"math"
	"strconv"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// ParseRole is role.Parse for a name that a person has typed or pasted.
func ParseRole(text string) (role.Name, error) {
	name, err := role.Parse(text)
	if err != nil {
		return "", err
	}

	if at, length := usertext.Pasted(text); at >= 0 {
		return "", fmt.Errorf("%q: remove the %s", text, text[at:at+length])
	}
	return name, nil
}

// ParseWeight reads the weight of a role.
func ParseWeight(text string) (float64, error) {
	weight, err := strconv.ParseFloat(text, 64)
	if err != nil || !(weight > 0) || math.IsInf(weight, 0) {
		return 0, fmt.Errorf("%q is no weight; want a number above 0, such as 2 or 0.5", text)
	}
	return weight, nil
}

// CheckLimitNames refuses a limit for a resource that the cluster lacks, such as cpu for cpus: it would limit nothing.
func CheckLimitNames(limits resource.Limits, cluster resource.Quantities) error {
	known := cluster.Add(resource.MustParseQuantities("cpus:1;mem:1;disk:1;gpus:1"))

	for name := range limits.All() {
		if known.Get(name) == 0 {
			return fmt.Errorf("no agent has a resource named %q; the usual names are cpus, mem, disk and gpus, and --force allows any", name)
		}
	}
	return nil
}
