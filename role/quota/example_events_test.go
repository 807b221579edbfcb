package quota_test

import (
	"fmt"
	"log"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A task is one attempt to run your work. Store it, for example as JSON, from before it runs until it ends or is lost.
type task struct {
	Team    role.Name
	Machine string
	Taken   resource.Resources
}

// A scheduler does the accounting, for one goroutine at a time. A method that returns an error has changed nothing.
type scheduler struct {
	quotas      quota.Tree
	shares      drf.Shares                    // all reservations, used or not, and the unreserved part of each task
	total, free resource.Quantities           // free has no reserved resources; if you cordon machines, leave theirs out too
	unused      map[string]resource.Resources // by machine
	running     map[*task]bool
}

// restart is the first call of every run; set your weights after it. Kill and requeue the lost tasks, whose resources are gone.
func (s *scheduler) restart(quotas quota.Tree, machines map[string]resource.Resources, stored []*task) (lost []*task) {
	*s = scheduler{quotas: quotas, unused: map[string]resource.Resources{}, running: map[*task]bool{}}
	for _, machine := range slices.Sorted(maps.Keys(machines)) {
		must(s.join(machine, machines[machine]))
	}
	for _, t := range stored {
		if err := s.book(t); err != nil { // without Admit, because the task runs already
			lost = append(lost, t)
		}
	}
	return lost
}

// start admits a task. Serve teams below their guarantee first, and then in the order of s.shares.Compare, as the package's first Example
// does. First try the machines with the team's reservations.
func (s *scheduler) start(team role.Name, machine string, need resource.Quantities) (*task, error) {
	taken, fits := s.unused[machine].Fit(team, need)
	if !fits {
		return nil, fmt.Errorf("machine %s lacks %v for %s", machine, need, team)
	}
	if err := s.quotas.Admit(team, unreserved(taken), s.free, s.shares.Held); err != nil {
		return nil, err
	}

	t := &task{Team: team, Machine: machine, Taken: taken}
	if err := s.book(t); err != nil {
		return nil, err
	}
	return t, nil
}

func (s *scheduler) book(t *task) error {
	unused, isUp := s.unused[t.Machine]
	if !isUp {
		return fmt.Errorf("machine %s is gone", t.Machine)
	}

	left, err := unused.Sub(t.Taken)
	if err != nil {
		return fmt.Errorf("machine %s: %w", t.Machine, err)
	}
	if err := s.shares.Grant(t.Team, unreserved(t.Taken)); err != nil {
		return err
	}

	s.running[t] = true
	s.unused[t.Machine] = left
	s.free = s.free.Sub(unreserved(t.Taken))
	return nil
}

// end takes a pointer that start returned or restart was given. It ignores a task that has ended already, or was lost.
func (s *scheduler) end(t *task) {
	if s.running[t] {
		delete(s.running, t)
		s.unused[t.Machine] = s.unused[t.Machine].Add(t.Taken)
		s.free = s.free.Add(unreserved(t.Taken))
		must(s.shares.Release(t.Team, unreserved(t.Taken)))
	}
}

// join adds an idle machine. To change its resources, let it leave first.
func (s *scheduler) join(machine string, all resource.Resources) error {
	if _, isUp := s.unused[machine]; isUp {
		return fmt.Errorf("machine %s has joined already", machine)
	}
	owners := slices.Sorted(maps.Keys(all.Reservations()))
	if err := (role.Bounds{}).CheckList(owners); err != nil {
		return err
	}

	all = all.NonRevocable()
	s.unused[machine] = all
	s.total, s.free = s.total.Add(all.ScalarQuantities()), s.free.Add(unreserved(all))
	s.shares.SetTotal(s.total)
	for _, owner := range owners {
		must(s.shares.Grant(owner, all.ReservedTo(owner).ScalarQuantities()))
	}
	return nil
}

// leave removes a machine. Kill and requeue its lost tasks, which come in no particular order.
func (s *scheduler) leave(machine string) (lost []*task) {
	for t := range s.running { // first, or they would free resources that are gone, and Admit would give guarantees away
		if t.Machine == machine {
			s.end(t)
			lost = append(lost, t)
		}
	}

	all := s.unused[machine]
	delete(s.unused, machine)
	s.total, s.free = s.total.Sub(all.ScalarQuantities()), s.free.Sub(unreserved(all))
	s.shares.SetTotal(s.total)
	for owner, reserved := range all.Reservations() {
		must(s.shares.Release(owner, reserved.ScalarQuantities()))
	}
	return lost
}

// removeTeam forgets a team that is gone for good, with its quota and weight. Also delete these from your stored settings.
func (s *scheduler) removeTeam(team role.Name) (err error) {
	if held := s.shares.Held(team); !held.IsEmpty() {
		return fmt.Errorf("team %s still holds %v in tasks or reservations", team, held)
	}
	if s.quotas, err = s.quotas.Update([]quota.Config{{Role: team}}, quota.Facts{Force: true}); err != nil {
		return err
	}

	s.shares.Remove(team)
	return s.shares.SetWeight(team, 1)
}

func unreserved(r resource.Resources) resource.Quantities { return r.Unreserved().ScalarQuantities() }

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A scheduler to copy, with one method for each event. After each event, try to start the waiting tasks again.
//
// Three situations need more:
//
//   - A machine is cordoned. Count in free only the machines that accept tasks. Otherwise Admit relies on CPUs that no task can use, and
//     lets other teams take the guaranteed ones. Tasks that still run on the machine stay in Shares.
//   - The pool scales from zero. Add the machines that you may still rent to free, and to Facts.Capacity. Otherwise one unused guarantee
//     blocks all other teams, so no machine is ever rented.
//   - Each pass rebuilds Shares from a snapshot. That forgets whose turn it is: of six teams on four slots, two never start a task. Store
//     the order of the teams' last starts. After granting the running tasks, Grant each team an empty amount in that order, oldest first.
func Example_events() {
	guarantee, err := quota.Parse("hotfix", "cpus:4", "")
	must(err)
	quotas, err := quota.Tree{}.Update([]quota.Config{guarantee}, quota.Facts{Force: true}) // machines may be missing
	must(err)

	var s scheduler
	machines := map[string]resource.Resources{"a": resource.MustParse("cpus:4;mem:64"), "b": resource.MustParse("cpus:4;mem:64")}
	need := resource.MustParseQuantities("cpus:2;mem:8")
	s.restart(quotas, machines, nil)
	stored, err := s.start("web", "a", need)
	must(err)

	s.restart(quotas, machines, []*task{stored})
	fmt.Println("web holds", s.shares.Held("web"))

	fmt.Println("lost tasks:", len(s.leave("a")))
	_, err = s.start("web", "b", need)
	fmt.Println(err)

	must(s.removeTeam("hotfix"))
	_, err = s.start("web", "b", need)
	fmt.Println(err)
	// Output:
	// web holds cpus:2; mem:8
	// lost tasks: 1
	// too little headroom: role "web" needs cpus:2, but the cluster has 4 free, and 4 must stay free for guarantees such as that of "hotfix"
	// <nil>
}
