package replicas

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// The labels of a replica's reservation.
const (
	serviceLabel = "replicas/service"
	indexLabel   = "replicas/index"
	volumeLabel  = "replicas/volume"
)

const (
	volumePath = "data"

	// ownAgentLead is how long only the agent that was asked first may retry a creation. Its host may have other agents.
	ownAgentLead = 30 * time.Second
)

// volume is a replica's persistent volume, with the reservation around it.
//
// No task is launched before the volume is saved as created, and from then on it is never created again. If one answer did both, a task
// could write data without the scheduler ever hearing of it. After the loss of that disk, a retry would start it on an empty volume.
type volume struct {
	ID string `json:"id"`
	place
	Stage     stage           `json:"stage"`
	Operation msg.OperationID `json:"operation,omitempty"` // while it is requested, or its reservation grows

	Ports      []int          `json:"ports,omitempty"`    // the picked ones, as far as they are known
	Executor   msg.ExecutorID `json:"executor,omitempty"` // of its latest task
	Membership membership     `json:"membership,omitempty"`

	Reserved  resource.Quantities `json:"reserved,omitzero"`   // what its task uses, or else the whole reservation
	Unsettled bool                `json:"unsettled,omitempty"` // the reservation may differ from that, after a resize or an adoption

	uncertainSince offer.Time
	wasRejected    bool // by the master, so nothing is reserved
	justAdopted    bool // since the start of the program
	sighting       sighting

	spare                   resource.Quantities // reserved beyond Reserved, as far as offers have shown
	ceiling                 ceiling
	absence                 absence // of a spare part
	nextGrowth, nextRelease offer.Time
}

type stage string

const (
	requested stage = "requested" // offers prove nothing yet: the master shows the volume before the agent has stored it
	uncertain stage = "uncertain" // the operation has failed or is unknown; the next offer shows whether the volume exists
	created   stage = "created"   // it may have data
)

func (s *Scheduler) newVolume(r *replica, a *answer) *volume {
	return &volume{ID: s.record.newID(r.index, s.clock.now), place: a.place, Stage: uncertain}
}

func labelOf(e resource.Resource, key string) string {
	if !e.IsReserved() {
		return ""
	}

	for _, label := range e.Reservations[len(e.Reservations)-1].Labels {
		if label.Key == key && label.Value != nil {
			return *label.Value
		}
	}
	return ""
}

// reservedFor returns the offered part of a volume and its reservation. It leaves out a volume that somebody else has made of that disk.
func (a *answer) reservedFor(volumeID string) resource.Resources {
	return a.left.Filter(func(e resource.Resource) bool {
		isOtherVolume := e.IsPersistentVolume() && e.Disk.Persistence.ID != volumeID
		return labelOf(e, volumeLabel) == volumeID && !isOtherVolume
	})
}

// hasVolume reports whether the agent has a volume, offered or not.
func (a *answer) hasVolume(id string) bool {
	return msg.HoldsVolume(a.left, a.latest().Role, id) || slices.Contains(a.latest().BusyVolumes, id)
}

// byVolume indexes answers by the volumes whose reservations they have. So a volume is found whatever its agent is now called.
func (s *Scheduler) byVolume(answers []*answer) map[string]*answer {
	index := map[string]*answer{}
	for _, a := range answers {
		for e := range a.left.ReservedTo(s.cfg.Role).All() {
			if labelOf(e, serviceLabel) == s.cfg.Name {
				index[labelOf(e, volumeLabel)] = a
			}
		}
	}
	return index
}

// returnToVolumes serves the replicas that are tied to a machine.
func (s *Scheduler) returnToVolumes(answers []*answer) {
	offered := s.byVolume(answers)
	for _, r := range s.wanted() {
		if s.needOf(r) != needsVolume {
			continue
		}

		if a := offered[r.Volume.ID]; a != nil {
			s.useReservation(r, a)
		} else if r.Volume.Stage == uncertain {
			s.retryCreation(r, answers)
		}
	}
}

func (s *Scheduler) useReservation(r *replica, a *answer) {
	v := r.Volume
	v.place = a.place

	own := a.reservedFor(v.ID)
	unit := s.templateOf(r).unit
	switch {
	case !own.ContainsQuantities(v.Reserved): // another framework of the role has the rest
	case v.Stage == uncertain:
		s.create(r, a, own)
		a.left = a.left.SubSaturating(own)
	case s.awaitsFounding():
	case !own.ContainsQuantities(unit): // it must grow first
	case !own.PersistentVolumes().IsEmpty():
		s.record.Started = true
		s.launch(r, a, s.mounted(v.occupy(own, unit)))
	}
}

// retryCreation begins again on the volume's machine, if that has nothing of the last attempt.
func (s *Scheduler) retryCreation(r *replica, answers []*answer) {
	v := r.Volume
	if v.uncertainSince == 0 {
		v.uncertainSince = s.clock.now
	}
	anyAgent := s.clock.reached(v.uncertainSince.Add(ownAgentLead))

	for _, a := range answers {
		isItsMachine := a.Agent == v.Agent || anyAgent && a.Host == v.Host
		if !isItsMachine {
			continue
		}
		if a.hasVolume(v.ID) {
			v.Stage = created
			return
		}

		found, fits := s.record.Size.find(a.left)
		if !fits || s.occupancy(r).isFullAt(a.place) {
			continue
		}

		// A new id, so that no two agents ever have the same. The old reservation may exist after all, in another framework's offer.
		s.giveUpAttempt(r)
		r.Volume = s.newVolume(r, a)
		s.reserveAndCreate(r, a, found)
		return
	}
}

// labelled returns resources as they are once reserved for r.
func (s *Scheduler) labelled(r *replica, unreserved resource.Resources) (resource.Resources, error) {
	return unreserved.PushReservation(resource.Reservation{
		Type:      resource.Dynamic,
		Role:      s.cfg.Role,
		Principal: s.principal(),
		Labels: []resource.Label{
			{Key: serviceLabel, Value: new(s.cfg.Name)},
			{Key: indexLabel, Value: new(strconv.Itoa(r.index))},
			{Key: volumeLabel, Value: new(r.Volume.ID)},
		},
	})
}

// reserveAndCreate reserves with one operation, so that a reservation is either whole or absent.
func (s *Scheduler) reserveAndCreate(r *replica, a *answer, unreserved resource.Resources) {
	r.Volume.Reserved = unreserved.Quantities()
	r.Volume.Ports = s.record.Size.pickedPorts(unreserved)

	reserved, err := s.labelled(r, unreserved)
	if err != nil {
		s.fail(r, err.Error())
		return
	}

	reserve := msg.Reserve(reserved)
	reserve.ID = msg.OperationID(r.Volume.ID)
	a.reply.Operations = append(a.reply.Operations, reserve)
	a.left = a.left.SubSaturating(unreserved)
	s.create(r, a, reserved)
}

func (s *Scheduler) create(r *replica, a *answer, reserved resource.Resources) {
	forTask, _ := reserved.Find(s.record.Size.withoutResizable().Needs)
	disk, ok := pickDisk(reserved.SubSaturating(forTask), s.record.Size.VolumeMiB)
	if !ok {
		s.fail(r, fmt.Sprintf("its reservation on %s has no disk for the volume", a.Host))
		return
	}

	r.Volume.Stage = requested
	r.Volume.Operation = s.request(a, r.index, msg.Create(s.asVolume(disk.Item(0), r.Volume.ID)))
}

// request adds an operation with an id, so that its result is reported.
func (s *Scheduler) request(a *answer, index int, operation msg.Operation) msg.OperationID {
	operation.ID = msg.OperationID(s.record.newID(index, s.clock.now))
	a.reply.Operations = append(a.reply.Operations, operation)
	return operation.ID
}

func (s *Scheduler) asVolume(disk resource.Item, id string) resource.Resources {
	e := disk.Resource().Clone()
	e.Disk = cmp.Or(e.Disk, &resource.Disk{})
	e.Disk.Persistence = cmp.Or(e.Disk.Persistence, &resource.Persistence{ID: id, Principal: s.principal()})
	e.Disk.Volume = &resource.Volume{ContainerPath: volumePath, Mode: resource.ReadWrite}

	made, err := resource.New(e)
	s.check(err)
	return made
}

// mounted returns a reservation with its volume at volumePath. An offer may have another task's path.
func (s *Scheduler) mounted(own resource.Resources) resource.Resources {
	disk := own.PersistentVolumes().Item(0)
	return own.SubSaturating(disk.Resources()).Add(s.asVolume(disk, disk.VolumeID()))
}

func (s *Scheduler) principal() *string {
	if s.session.info.Principal == "" {
		return nil
	}
	return new(s.session.info.Principal)
}

// OperationUpdate implements [framework.OperationHandler].
func (s *Scheduler) OperationUpdate(_ framework.Driver, status msg.OperationStatus) {
	if status.State == msg.OperationPending || status.State == msg.OperationRecovering {
		return
	}

	s.note(func(*link) {
		s.releaseEnded(status)

		r := s.record.replicaOf(string(status.Operation))
		switch {
		case r == nil || r.Volume == nil:
		case r.Volume.Stage == requested:
			s.creationEnded(r, status)
		default:
			r.Volume.resizeEnded(status)
		}
	})
}

func (s *Scheduler) creationEnded(r *replica, status msg.OperationStatus) {
	v := r.Volume
	isCreate := status.Operation == v.Operation
	isRejectedReserve := string(status.Operation) == v.ID && status.State == msg.OperationError

	switch {
	case isCreate && status.State == msg.OperationFinished:
		v.Stage = created
	case isCreate || isRejectedReserve:
		v.Stage = uncertain
		v.uncertainSince = s.clock.now
		v.wasRejected = isRejectedReserve
		s.fail(r, fmt.Sprintf("%v for its volume on %s: %s", status.State, v.Host, status.Message))
	default:
		return
	}
	v.Operation = ""
}
