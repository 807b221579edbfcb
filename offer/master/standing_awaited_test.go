package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func (r *rig) askForStanding(name string, roles ...role.Name) {
	r.up(name)
	r.say(name, msg.Subscribe{Framework: info(roles...), WantsStanding: true})
}

// awaitedCounts returns AwaitedAgents of each standing since the last call.
func (r *rig) awaitedCounts(name string) (counts []int) {
	for _, standing := range standingsIn(r.took(name)) {
		counts = append(counts, standing.AwaitedAgents)
	}
	return counts
}

func TestStandingAwaitsTheAgentsOfALostRegistry(t *testing.T) {
	first := newRig(t)
	early := first.report(first.agent("early", "cpus:4;mem:1024"))
	late := first.report(first.agent("late", "cpus:4;mem:1024"))

	r := newRig(t)
	r.askForStanding("s", "*")
	r.advance(40 * time.Second)
	require.Equal(t, []int{0}, r.awaitedCounts("s"))

	r.up("early")
	r.say("early", early)
	r.advance(29 * time.Second)
	require.Equal(t, []int{1}, r.awaitedCounts("s"))

	r.advance(time.Second)
	require.Equal(t, []int{0}, r.awaitedCounts("s"), "the first unknown agent came 30 seconds ago")

	r.up("late")
	r.say("late", late)
	r.advance(5 * time.Second)
	require.Equal(t, []int{0}, r.awaitedCounts("s"))
}

func TestStandingAwaitsNobodyOnANewCluster(t *testing.T) {
	r := newRig(t)
	r.agent("a", "cpus:4;mem:1024")
	r.askForStanding("s", "*")
	r.settle()
	require.Equal(t, []int{0}, r.awaitedCounts("s"))
}

func TestStandingAwaitsDisconnectedAgentsWithVolumesOfItsRoles(t *testing.T) {
	r := newRig(t)
	volume, err := resource.New(resource.Resource{
		Name: "disk", Scalar: resource.Whole(10), Reservations: []resource.Reservation{{Type: resource.Static, Role: "db"}},
		Disk: &resource.Disk{Persistence: &resource.Persistence{ID: "v"}, Volume: &resource.Volume{ContainerPath: "v", Mode: resource.ReadWrite}},
	})
	require.NoError(t, err)

	r.agent("empty", "cpus:4;disk(db):10")
	home := r.agent("home", "cpus:4;disk(db):10")
	r.say("home", msg.UpdateAgent{Total: resource.MustParse("cpus:4").Add(volume)})
	report := r.report(home)

	r.down("empty")
	r.down("home")
	r.askForStanding("db", "web", "db")
	r.askForStanding("web", "web")
	require.Equal(t, []int{1}, r.awaitedCounts("db"))
	require.Equal(t, []int{0}, r.awaitedCounts("web"))

	r.up("home")
	r.say("home", report)
	r.settle()
	require.Equal(t, []int{0}, r.awaitedCounts("db"))

	r.down("home")
	r.advance(2 * time.Minute)
	require.Equal(t, []int{1, 0}, r.awaitedCounts("db"), "until it is unreachable")
}
