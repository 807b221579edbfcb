package released_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/resource/resourcetest"
	"github.com/proffer-go/proffer/role/quota"
)

var lenient = []resource.Option{resource.ForeignNames(), resource.Stored()}

// A resourceStore writes resources, and returns the function that reads them back.
type resourceStore func(resource.Resources) (read func() (resource.Resources, error), err error)

var resourceStores = map[string]resourceStore{
	"registry": func(total resource.Resources) (func() (resource.Resources, error), error) {
		op, err := registry.Put(registry.Agent{Info: msg.AgentInfo{ID: "a", Resources: total}})

		return func() (resource.Resources, error) {
			record, err := registry.Read(op)
			agent, _ := record.(registry.Agent)
			return agent.Info.Resources, err
		}, err
	},

	"checkpoint of the agent": inCheckpoint(func(k *msg.KeptAgent) *resource.Resources { return &k.Info.Resources }),
	"checkpoint of the total": inCheckpoint(func(k *msg.KeptTotal) *resource.Resources { return &k.Saved }),
	"checkpoint of a task":    inCheckpoint(func(k *msg.KeptTask) *resource.Resources { return &k.Info.Resources }),
	"checkpoint of executors": inCheckpoint(func(k *msg.KeptExecutor) *resource.Resources { return &k.Info.Resources }),
}

func inCheckpoint[K msg.Kept](field func(*K) *resource.Resources) resourceStore {
	return func(resources resource.Resources) (func() (resource.Resources, error), error) {
		var written K
		*field(&written) = resources
		text, err := msg.MarshalKept(written)

		return func() (resource.Resources, error) {
			kept, err := msg.UnmarshalKept(text)
			back, _ := kept.(K)
			return *field(&back), err
		}, err
	}
}

// oddResources generates single entries that only the options of lenient allow, or that are at the limits of inputs.
var oddResources = rapid.Custom(func(t *rapid.T) resource.Resources {
	entry := resourcetest.Resource().Draw(t, "entry")
	if entry.Disk == nil {
		entry.Name = rapid.SampledFrom([]string{"gpus", "ports", "cpus", "x", "a\u200bb", `"#=`, "\uFFFD"}).Draw(t, "name")
	}

	if rapid.Bool().Draw(t, "largest") {
		entry = largest(t, entry.Kind)
	}

	resources, err := resource.Build(lenient, entry)
	require.NoError(t, err)
	return resources
})

func largest(t *rapid.T, kind resource.Kind) resource.Resource {
	if kind != resource.KindRanges {
		return resource.Resource{Name: "gpus", Kind: resource.KindScalar, Scalar: resource.MaxScalar}
	}

	const size = uint64(resource.MaxScalar / 1000)
	begin := rapid.SampledFrom([]uint64{0, size, math.MaxUint64 - size}).Draw(t, "begin")

	ranges, err := resource.NewRanges(resource.Range{Begin: begin, End: begin + size - 1})
	require.NoError(t, err)
	return resource.Resource{Name: "ports", Kind: resource.KindRanges, Ranges: ranges}
}

// anyResources also generates what only arithmetic can build.
var anyResources = rapid.Custom(func(t *rapid.T) resource.Resources {
	sum := resourcetest.Resources().Draw(t, "ordinary")
	for _, odd := range rapid.SliceOfN(oddResources, 0, 5).Draw(t, "odd") {
		sum = sum.Add(odd)
	}

	if rapid.IntRange(0, 9).Draw(t, "allocation") == 9 {
		return sum.Allocate("not UTF-8: \xff")
	}
	return sum
})

func isValid(resources resource.Resources) bool {
	for entry := range resources.All() {
		if entry.Validate(lenient...) != nil {
			return false
		}
	}
	return true
}

// docs/design.md §4: a store accepts all valid resources, and reads back all that it accepts.
func TestStoresReadBackTheResourcesThatTheyAccept(t *testing.T) {
	for name, write := range resourceStores {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			resources := anyResources.Draw(t, "resources")

			read, err := write(resources)
			if err != nil {
				require.False(t, isValid(resources), "%v", err)
				return
			}

			back, err := read()
			require.NoError(t, err)
			require.True(t, resources.Equal(back), "written %v\nread    %v", resources, back)
		}))
	}
}

// JSON repeats a shared volume for each of its users.
func TestStoresRefuseMoreItemsThanTheyRead(t *testing.T) {
	long.Only(t, "writes megabytes")

	copies, err := resource.New(resource.Resource{
		Name: "disk", Kind: resource.KindScalar, Scalar: 1, Shared: true,
		Disk: &resource.Disk{Persistence: &resource.Persistence{ID: "v"}},
	})
	require.NoError(t, err)

	for count := 1; count <= resource.MaxItems; count *= 2 {
		copies = copies.Add(copies)
	}

	for name, write := range resourceStores {
		_, err := write(copies)
		require.Error(t, err, name)
	}
}

func TestRegistryReadsBackTheQuotaThatItAccepts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		written := quota.Config{Role: "lab", Guarantees: anyResources.Draw(t, "resources").Quantities()}

		op, err := registry.Put(registry.Quota{Config: written})
		if err != nil {
			return
		}

		back, err := registry.Read(op)
		require.NoError(t, err)
		require.True(t, written.Equal(back.(registry.Quota).Config), "written %v\nread    %v", written, back)
	})
}
