package agent

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// Ready has the effects that a [Machine] asks for. The host owns it and passes the same one again: its slices are emptied and reused.
//
// The host may carry out the fields in any order and at the same time, with two exceptions: Closes come after the Sends on their
// link, and Stops after the Starts. An effect that must wait for an answer is not returned before that answer was stepped in.
//
// Two duties of the host are easy to miss:
//   - An executor's last updates come over its link, but its exit does not, and could overtake them. So report the exit only after the link
//     has closed, or after one second.
//   - The link to a volume must stay inside its sandbox. Sync a new volume's directory before the checkpoint records it, and never recreate
//     that directory.
type Ready struct {
	// Records are changes of the checkpoint. Make them in this order, and those of an earlier Ready first. Answer with
	// msg.Recorded, for each record or for several at once. There are none without Config.Checkpoint.
	Records []Record
	// Adopt is set once, if Config.Checkpoint is set. Do it before all Starts and Stops.
	Adopt   *Adopt
	Dials   []msg.Node     // answer each with msg.LinkUp, or with msg.LinkDown and Link 0
	Sends   []msg.Envelope // in this order for each link
	Closes  []msg.Link     // after the Sends on that link
	Volumes []Volume       // answer each with msg.VolumeDone and its Seq
	Starts  []Start        // answer each with msg.Started or msg.StartFailed; after Started one msg.Exited follows
	Stops   []Stop         // the answer is the msg.Exited (or StartFailed) that is still due for that container
	// Resizes are for containers whose msg.Started was stepped in. Do them in order, and before the Sends, which may bring tasks
	// that need more. They need no answer. If one fails, end the container with msg.ReasonContainerUpdateFailed.
	Resizes []Resize
	Events  []Event // for printing and tests
	// Exit is set when the agent has ended: carry out the other effects, then drop the machine. Err is nil after msg.StopAgent.
	Exit bool
	Err  error
}

func (r *Ready) reset() {
	r.Dials, r.Sends, r.Closes = r.Dials[:0], r.Sends[:0], r.Closes[:0]
	r.Volumes, r.Starts, r.Stops, r.Events = r.Volumes[:0], r.Starts[:0], r.Stops[:0], r.Events[:0]
	r.Resizes, r.Records, r.Adopt = r.Resizes[:0], r.Records[:0], nil
	r.Exit, r.Err = false, nil
}

// size returns the number of effects, without records.
func (r *Ready) size() int {
	n := len(r.Dials) + len(r.Sends) + len(r.Closes) + len(r.Volumes) + len(r.Starts) + len(r.Stops) + len(r.Resizes) + len(r.Events)
	if r.Exit {
		n++
	}
	if r.Adopt != nil {
		n++
	}
	return n
}

func (r *Ready) any() bool { return r.size()+len(r.Records) > 0 }

// add appends the effects of s. Afterwards s may be reset.
func (r *Ready) add(s *Ready) {
	r.Records = append(r.Records, s.Records...)
	r.Dials = append(r.Dials, s.Dials...)
	r.Sends = append(r.Sends, s.Sends...)
	r.Closes = append(r.Closes, s.Closes...)
	r.Volumes = append(r.Volumes, s.Volumes...)
	r.Starts = append(r.Starts, s.Starts...)
	r.Stops = append(r.Stops, s.Stops...)
	r.Resizes = append(r.Resizes, s.Resizes...)
	r.Events = append(r.Events, s.Events...)
	if s.Adopt != nil {
		r.Adopt = s.Adopt
	}
	if s.Exit {
		r.Exit, r.Err = true, s.Err
	}
}

// VolumeKind is the kind of work on a persistent volume.
type VolumeKind uint8

const (
	// VolumeCreate makes the directory Path with its parents. An existing directory keeps its contents. Sync the directories before
	// you answer, because the agent then records the volume. With [Volume.Restored], make nothing: a missing Path is an error.
	VolumeCreate VolumeKind = iota + 1
	// VolumeRemove removes Path with its contents; with Mount only the contents. A missing Path is no error. After an error the agent
	// keeps the volume, so Path should then be either intact or missing.
	VolumeRemove
	// VolumeLink makes Path, which is in a sandbox, a link to the directory Target. It makes missing parents and replaces a link to
	// another target. Anything else at Path is an error, and so is a missing Target. The agent asks again for each launch that uses
	// the volume, also while other tasks use the link.
	VolumeLink
)

// String returns the name of the kind.
func (k VolumeKind) String() string {
	switch k {
	case VolumeCreate:
		return "create"
	case VolumeRemove:
		return "remove"
	case VolumeLink:
		return "link"
	}
	return "none"
}

// Volume is work on a persistent volume. There is never more than one pending for the same path.
type Volume struct {
	Seq      uint64
	Kind     VolumeKind
	Path     string
	Target   string // VolumeLink: the directory that Path links to
	ReadOnly bool   // VolumeLink: the task needs read access only
	Shared   bool   `digest:"-"` // VolumeLink: other tasks may use the volume at the same time
	Mount    bool   // VolumeCreate, VolumeRemove: Path is a mount point, which stays

	// Restored is set for the VolumeCreate of each volume in the checkpoint, when the agent starts. If the directory is missing, its
	// disk may be unmounted. It must stay missing, because a task would take an empty directory for its data.
	Restored bool `digest:"-"`
}

// Start asks the host to start an executor. The executor dials Agent and subscribes with
// Framework.ID, Executor.ID and Container.
type Start struct {
	Container msg.ContainerID
	Framework msg.FrameworkInfo
	Executor  msg.ExecutorInfo
	// Command means that the executor was made for a single command task and has its ID. The host provides the program that runs
	// Executor.Command. Its Resources are what that program may use in addition to the task's; they are not charged: cpus:0.1 and
	// mem:32. If Command is false, Executor is the framework's own.
	Command bool
	// Task is that command task while it has not ended, and else zero. The executor gets it when it has subscribed.
	Task  msg.TaskInfo `digest:"-"`
	Agent msg.Node
	// Directory is the sandbox. The host makes it, with its parents, before the executor runs. It may already exist because of
	// linked volumes.
	Directory string
	// Role is the role that the resources of the executor and its tasks are allocated to.
	Role role.Name `digest:"-"`
	// AgentID is the id that a master assigned to the agent.
	AgentID offer.AgentID
	// Allowance is what the container may use at the start: for the executor and the tasks that wait for it, including a command
	// task.
	Allowance Allowance
	// ShutdownGrace is the time that the executor has to end after it was told to. Then its container is stopped.
	ShutdownGrace time.Duration
	// RecoveryTimeout is how long agent and executor wait for each other after their link broke. It is 0 if the framework does not
	// checkpoint; then the executor ends with its link.
	RecoveryTimeout time.Duration
}

// Fetch lists the files that the host fetches into Directory before it starts the executor. This may take long. The files of a
// command task are not included: its executor fetches them.
func (s Start) Fetch() []msg.URI {
	if s.Command || s.Executor.Command == nil {
		return nil
	}
	return s.Executor.Command.URIs
}

// Resize changes what a container may use, because tasks arrived or ended.
type Resize struct {
	Container msg.ContainerID
	Allowance Allowance
}

// Stop ends a container at once, because its grace period has passed. It may come before the answer to the container's [Start].
type Stop struct{ Container msg.ContainerID }

// Adopt asks for the executors that former runs of the agent started. Watch those in Containers as if they had been started now.
// If one still runs, answer with [msg.Started], and later with one [msg.Exited]. Otherwise answer only with msg.Exited. End all executors
// that are not in Containers, without an answer.
type Adopt struct{ Containers []msg.ContainerID }
