package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func TestSharedVolumeCountsOnceInARoleReport(t *testing.T) {
	s := ours(t, func(r *offer.Rules) { *r = offer.DefaultRules(offer.V2) })
	for id, name := range map[offer.FrameworkID]role.Name{"F": "db/a", "G": "db/a", "H": "db/b"} {
		reader := offer.FrameworkSpec{ID: id, Roles: []role.Name{name}, Capabilities: offer.SharedResources}
		s.ok(s.a.AddFramework(s.now, reader))
	}

	total := list(scalarText("cpus", 8), scalarText("mem", 1024), sharedText("db", 400))
	task := list(scalarText("cpus", 1), sharedText("db", 400))
	s.agent("A1", total, "used=F/db/a/"+task, "used=G/db/a/"+task, "used=H/db/b/"+task)
	s.agent("A2", total, "used=F/db/a/"+task) // another volume with the same id

	require.Equal(t, "cpus:3; disk:800", s.of("db/a").Allocated.String())
	require.Equal(t, "cpus:1; disk:400", s.of("db/b").Allocated.String())
	require.Equal(t, "cpus:4; disk:800", s.of("db").Allocated.String())

	s.play(5 * time.Second)
	require.Equal(t, resource.Whole(800), s.of("db").Offered.Get("disk"))
}
