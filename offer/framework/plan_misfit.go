package framework

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/internal/take"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// misfitLog is a driver that warns of tasks that keep fitting no offer. The driver of package host is one. Tasks count as equal if their
// needs are, because many schedulers make a new id for each attempt.
type misfitLog interface {
	// NoteMisfit says that an offer of an idle agent was declined, because it lacks something that a task needs.
	NoteMisfit(task msg.TaskID, needs, lacks string, o msg.Offer)
	// NoteFit says that a task has fitted. It is needed only while HasMisfits.
	NoteFit(needs string, o msg.Offer)
	HasMisfits() bool
}

// demand is all that one Launch asks for.
type demand struct {
	task     msg.TaskID
	own      resource.Resources
	executor *msg.ExecutorInfo
	ports    int // picked ones
	volumes  []Volume
}

// noteLaunch records the result of a Launch for the driver's log.
func (p *Planner) noteLaunch(d demand, err error) {
	switch log, ok := p.driver.(misfitLog); {
	case ok && err == nil && log.HasMisfits():
		log.NoteFit(d.String(), p.offer)
	case ok && err == errNoRoom && p.misfit == nil && p.offer.Idle && p.offer.TimeLimit == 0:
		d.volumes = slices.Clone(d.volumes)
		p.misfit = new(d)
	}
}

// reportMisfit tells the driver's log why the offer of an idle agent stays unused.
func (p *Planner) reportMisfit() {
	if d := p.misfit; d != nil && len(p.tasks) == 0 {
		p.driver.(misfitLog).NoteMisfit(d.task, d.String(), d.lackIn(p.offer), p.offer)
	}
}

func (d demand) String() string {
	text := d.own.String()
	if d.ports > 0 {
		text += fmt.Sprintf(", %d more ports", d.ports)
	}
	for _, v := range d.volumes {
		text += ", volume " + v.ID
	}
	if e := d.executor; e != nil && !e.Resources.IsEmpty() {
		text += ", an executor with " + e.Resources.String()
	}
	return text
}

// lackIn says what o lacks for d.
func (d demand) lackIn(o msg.Offer) string {
	var lacks []string
	exact, amounts := d.own, []resource.Quantity{{Name: "ports", Amount: resource.Whole(int64(d.ports))}}
	if e := d.executor; e != nil && !slices.Contains(o.Executors, e.ID) {
		exact = exact.Add(e.Resources)
	}
	for _, v := range d.volumes {
		if _, has := take.Volume(o.Resources, v.ID, nil); has {
			continue
		}
		if v.MiB == 0 || slices.Contains(o.BusyVolumes, v.ID) {
			lacks = append(lacks, "volume "+v.ID)
		} else {
			amounts = append(amounts, resource.Quantity{Name: "disk", Amount: resource.Whole(int64(v.MiB))})
		}
	}
	offered := o.Resources.SubSaturating(o.Resources.PersistentVolumes())
	if short := exact.Quantities().Add(resource.SumQuantities(amounts...)).Sub(offered.Quantities()); !short.IsEmpty() {
		lacks = append(lacks, short.String())
	}
	if lacks != nil {
		return strings.Join(lacks, ", ")
	}
	if missing := exact.Unallocate().SubSaturating(offered).SubSaturating(offered.Reserved().ToUnreserved()); !missing.IsEmpty() {
		return missing.String() // such as a fixed port, or a reservation
	}
	return "disk in one piece"
}
