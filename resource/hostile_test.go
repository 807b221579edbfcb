package resource_test

import (
	"math"
	"strings"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/resource/resourcetest"
	"github.com/proffer-go/proffer/role"
)

// nasty has texts that often cause faults in parsers and printers.
var nasty = []string{
	"", " ", "*", "..", "a b", "a:b", "a;b", "a(b)", "[", "]", "{}", "a,b", "\x00", "\x7f", "\xff", "é", "\"", "\\", "a/../b",
	"a//b", "-", "-a", "/a", "cpus", ": ", "<SHARED>", "{REV}", strings.Repeat("x", 300),
}

// nastyText generates texts that often cause faults in parsers and printers.
func nastyText() *rapid.Generator[string] {
	return rapid.OneOf(rapid.SampledFrom(nasty), rapid.String())
}

// hostileResource generates resources that are mostly invalid, in different ways.
func hostileResource() *rapid.Generator[resource.Resource] {
	return rapid.Custom(func(t *rapid.T) resource.Resource {
		r := resourcetest.Resource().Draw(t, "resource").Clone()
		for range rapid.IntRange(1, 3).Draw(t, "changes") {
			spoil(t, &r)
		}
		return r
	})
}

func spoil(t *rapid.T, r *resource.Resource) {
	switch rapid.IntRange(0, 11).Draw(t, "change") {
	case 0:
		r.Name = nastyText().Draw(t, "name")
	case 1:
		r.Kind = resource.Kind(rapid.Byte().Draw(t, "kind"))
	case 2:
		r.Scalar = resource.Scalar(rapid.SampledFrom([]int64{-1, math.MinInt64, math.MaxInt64, int64(resource.MaxScalar) + 1, 0}).Draw(t, "scalar"))
	case 3:
		r.Ranges = resourcetest.Ranges().Draw(t, "ranges")
	case 4:
		r.Set, _ = resource.NewSet(nastyText().Draw(t, "member"))
	case 5:
		r.Reservations = append(r.Reservations, resourcetest.Reservation().Draw(t, "reservation"))
	case 6:
		text := nastyText().Draw(t, "principal")
		r.Reservations = append(r.Reservations, resource.Reservation{Role: role.Name(nastyText().Draw(t, "role")), Principal: &text})
	case 7:
		r.Disk = &resource.Disk{Persistence: &resource.Persistence{ID: nastyText().Draw(t, "id")}}
	case 8:
		r.Disk = &resource.Disk{Source: &resource.DiskSource{Type: resource.SourceType(rapid.IntRange(0, 9).Draw(t, "source")), Root: "/r"}}
	case 9:
		r.Disk = &resource.Disk{Volume: &resource.Volume{Mode: resource.VolumeMode(rapid.IntRange(0, 5).Draw(t, "mode"))}}
	case 10:
		r.Shared = !r.Shared
	case 11:
		r.AllocationRole, r.ProviderID = role.Name(nastyText().Draw(t, "allocation")), nastyText().Draw(t, "provider")
	}
}

// hostileText generates texts that are almost valid: resources, attributes, quantities and JSON.
func hostileText() *rapid.Generator[string] {
	pieces := append([]string{
		"cpus", "mem", "ports", "zones", "gpus", ":", ";", "(", ")", "[", "]", "{", "}", ",", "-", "1", "5", "0.0004", "1e3", "1e400", "4.9e-324",
		"18446744073709551615", "18446744073709551616", "[1-5]", "{a,b}", "(r)", "*", "\n", "\t", "inf", "0x10",
		`"name"`, `"cpus"`, `"type"`, `"SCALAR"`, `"scalar"`, `"value"`, "null", `[{"name":"cpus","type":"SCALAR","scalar":{"value":1}}]`,
	}, nasty...)
	return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 12), func(p []string) string { return strings.Join(p, "") })
}
