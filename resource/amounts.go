package resource

import (
	"maps"
	"slices"
)

// FromAmounts builds unreserved scalar resources from a map such as {"cpus": 1.5, "mem": 512}. The numbers have the units of [Parse]: cpus
// in cores, mem and disk in MiB. They are rounded to thousandths, and 0 is left out. An amount that would round to 0 is an error. So are
// negative amounts, fractional gpus, and ports, which must be ranges.
func FromAmounts(amounts map[string]float64) (Resources, error) {
	list := make([]Resource, 0, len(amounts))
	for _, name := range slices.Sorted(maps.Keys(amounts)) {
		amount, err := ScalarFromFloat(amounts[name])
		if err == nil && amount == 0 && amounts[name] != 0 {
			err = ErrTooSmall
		}
		if err != nil {
			return Resources{}, why(err, "%s is %v", excerpt(name), amounts[name])
		}
		list = append(list, Resource{Name: name, Kind: KindScalar, Scalar: amount})
	}
	return New(list...)
}
