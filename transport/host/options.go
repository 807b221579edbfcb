package host

import (
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/replay"
	"github.com/proffer-go/proffer/transport"
)

// Errors of nodes.
var (
	// ErrEnded means that the node has ended and accepts nothing more.
	ErrEnded = errors.New("host: the node has ended")
	// ErrAborted means that the program or the peer aborted the session.
	ErrAborted = errors.New("host: aborted")
	// ErrNoExecutor means that no function is registered for an executor.
	ErrNoExecutor = errors.New("host: no such executor is registered")
	// ErrStuck means that a machine asks for ticks without end. This is a bug of the machine.
	ErrStuck = errors.New("host: the machine asks for ticks without end")
)

// DefaultMaster is the default name of a master's node. Other nodes use it as the leader by default.
const DefaultMaster msg.Node = "master"

// DefaultInbound is the default number of messages of one link that may wait for a machine.
const DefaultInbound = 10_000

// An Option configures a node.
type Option func(*options)

type options struct {
	self      msg.Node
	leader    msg.Node
	entropy   [16]byte
	observe   Observer
	log       *slog.Logger
	onEvent   func(offer.Time, master.Event)
	hand      bool
	spawn     func(*ExecutorNode)
	draw      func() [16]byte
	volumes   Volumes
	launcher  Launcher
	observed  func() bool // nil: always
	stepped   func()
	woken     func(self msg.Node)
	inbound   int
	backlog   int
	store     registry.Store
	faults    func(commit int) StoreFault
	tape      func(h *replay.Header) (io.WriteCloser, error)
	contender transport.Contender
	detector  transport.Detector

	sandboxAge   time.Duration // 0: the default
	checkpoint   agent.Store
	recordFaults func(save int) StoreFault
}

// As sets the node's name. The default is "master" for a master and Info.Hostname for an agent. Other nodes get a name made from
// their entropy.
func As(self msg.Node) Option { return func(o *options) { o.self = self } }

// Leader names the leading master. The default is [DefaultMaster].
func Leader(master msg.Node) Option { return func(o *options) { o.leader = master } }

// Entropy sets the node's entropy. The default is 16 bytes from crypto/rand. The entropy in a machine's own configuration has
// priority.
func Entropy(e [16]byte) Option { return func(o *options) { o.entropy = e } }

// Observe calls f for everything that happens at the node. Live nodes call it from their goroutines, several at the same time. It
// must return soon.
func Observe(f Observer) Option { return func(o *options) { o.observe = f } }

// OnMasterEvent calls f with each event of a master and the time of its step, on the node's goroutine. It must return soon. Unlike a
// stream it misses no event, and it costs less than [Observe]. Other nodes ignore it.
func OnMasterEvent(f func(offer.Time, master.Event)) Option {
	return func(o *options) { o.onEvent = f }
}

// ObserveWhile is like [Observe] while listens returns true. While it returns false, observations cost nothing.
func ObserveWhile(listens func() bool, f Observer) Option {
	return func(o *options) { o.observe, o.observed = f, listens }
}

// ByHand opens a node that is polled. An agent passes the nodes of its in-process executors to spawn, whose owner must poll them,
// and takes their entropy from draw. Both may be nil for other nodes.
func ByHand(spawn func(*ExecutorNode), draw func() [16]byte) Option {
	return func(o *options) { o.hand, o.spawn, o.draw = true, spawn, draw }
}

// Woken calls f whenever a node with this option has new work or has ended. With it, the owner of many nodes only needs to poll
// those that were woken or whose NextDeadline has come. f may be called from any goroutine and must not poll.
func Woken(f func(self msg.Node)) Option { return func(o *options) { o.woken = f } }

// WithVolumes sets how an agent's volumes and sandboxes are made, removed and linked. The default is [Directories], or [NoVolumes] for
// an agent without a WorkDir.
func WithVolumes(v Volumes) Option { return func(o *options) { o.volumes = v } }

// WithSandboxAge sets how long the directory of an executor's run is kept after its end. The default is 7 days; negative means
// forever. It works for live agents that have a WorkDir and use [Directories]. They check every hour; for a short time more often, up to
// once a minute.
func WithSandboxAge(d time.Duration) Option { return func(o *options) { o.sandboxAge = d } }

// WithLauncher sets the launcher of an agent's executors, in place of registered functions. The node closes it when it has ended,
// except an [AdoptingLauncher]: the caller uses that one again and closes it.
func WithLauncher(l Launcher) Option { return func(o *options) { o.launcher = l } }

// Inbound limits the messages of one link that wait for the node's machine. The limit also holds for an agent's in-process executors.
// 0 means [DefaultInbound]. One message more ends the link, but a transport that obeys [transport.Pacer] stops reading before that. It also
// stops while about 64 MiB wait for a live node; each link may still add one message. All live transports of this module obey it.
func Inbound(messages int) Option { return func(o *options) { o.inbound = messages } }

// WithStore sets the store of a master's registry. The default is a [registry.Memory], which ends with the node. Only the node may
// use the store, from [OpenMaster] until it has ended. The caller closes the store.
func WithStore(s registry.Store) Option { return func(o *options) { o.store = s } }

// WithStoreFaults makes commits of a master fail: f returns the fault for each commit, counted from 1. It is for tests.
func WithStoreFaults(f func(commit int) StoreFault) Option {
	return func(o *options) { o.faults = f }
}

// WithCheckpoint sets the store of an agent's checkpoint, so that its state survives its process ([agent.Config.Checkpoint]). Only
// the node may use the store, from [OpenAgent] until Close or Run has returned. The caller closes the store.
//
// If the node is closed or its process dies, executors of checkpointing frameworks keep running, unless they are functions of that
// process. The next OpenAgent with the same store continues with the same agent id, and takes over the executors that its [Launcher]
// can adopt. Stop, and the end of Run's context, end the agent permanently: the next OpenAgent starts a new
// agent with the reservations and volumes of the old one. But an agent with only functions keeps its id if it stops without a master,
// unless it was drained. If an operator then marks it gone, its next run ends with [agent.ErrShutdown]; start it once more.
func WithCheckpoint(s agent.Store) Option { return func(o *options) { o.checkpoint = s } }

// WithRecordFaults makes writes of an agent's checkpoint fail: f returns the fault for each Save, counted from 1. It is for tests.
func WithRecordFaults(f func(save int) StoreFault) Option {
	return func(o *options) { o.recordFaults = f }
}

// Recording records every input of the node's machine, so that package replay can repeat the run to the same bytes.
//
// open returns where to write the tape, or nil to record nothing. It may set the names of the policy, the order and the authorizer
// in h, because functions cannot be recorded. The writer is closed when the node has ended; until then a part of the tape is in
// memory. If open fails, or the configuration cannot be recorded, the node does not open. A later error ends only the recording:
// the observer gets [Unrecorded], and Recorded returns the error.
//
// An agent uses the option for its in-process executors too. open may be called from several goroutines at the same time.
func Recording(open func(h *replay.Header) (io.WriteCloser, error)) Option {
	return func(o *options) { o.tape = open }
}

// AfterStep calls f after each step of the node's machine, when its effects are carried out. It is for checks in tests.
func AfterStep(f func()) Option { return func(o *options) { o.stepped = f } }

func collect(opts []Option) options {
	o := options{leader: DefaultMaster, draw: drawEntropy}
	for _, f := range opts {
		f(&o)
	}
	if o.draw == nil {
		o.draw = drawEntropy
	}
	if o.entropy == [16]byte{} {
		o.entropy = o.draw()
	}
	return o
}

// drawEntropy returns bytes from crypto/rand, which never fails.
func drawEntropy() (e [16]byte) {
	_, _ = rand.Read(e[:])
	return e
}
