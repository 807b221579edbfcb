package master

import "errors"

// Errors of New, Step and operators' answers. The full text has the details and says what to do. After an error of Step, the input
// has changed nothing, except that a refused Subscribe ends its stream, and that a refused agent is told why. Work that was due is
// done in any case.
var (
	// ErrConfig means that the configuration is invalid.
	ErrConfig = errors.New("master: bad configuration")
	// ErrInput means that a master does not accept this type of input or message.
	ErrInput = errors.New("master: unknown input")
	// ErrLink means that the link of the input is not open, or is open already.
	ErrLink = errors.New("master: no such link")
	// ErrNotSubscribed means that a scheduler's call came on a link without a framework.
	ErrNotSubscribed = errors.New("master: not subscribed")
	// ErrNotRegistered means that an agent's message came on a link without an agent.
	ErrNotRegistered = errors.New("master: not registered")
	// ErrTaken means that the link belongs to another agent or framework.
	ErrTaken = errors.New("master: link is taken")
	// ErrInvalid means that the content of a message is invalid. The error names the broken rule.
	ErrInvalid = errors.New("master: invalid message")
	// ErrUnauthorized means that Config.Authorize, or RefuseRoot, does not allow it. Over HTTP it is 403.
	ErrUnauthorized = errors.New("master: not authorized")
	// ErrBound means that the input would exceed a bound (see Bounds). It is always ErrTooLarge or ErrFull.
	ErrBound = errors.New("master: bound reached")
	// ErrTooLarge means that the input itself is too large. Send less. It wraps ErrBound. Over HTTP it is 400.
	ErrTooLarge error = boundError("master: too large")
	// ErrFull means that the master has reached a bound. Try again later, or raise the bound. It wraps ErrBound. Over HTTP it is 503.
	ErrFull error = boundError("master: full")
	// ErrNoFramework means that there is no such framework.
	ErrNoFramework = errors.New("master: no such framework")
	// ErrNoAgent means that there is no such agent, or it is unreachable.
	ErrNoAgent = errors.New("master: no such agent")
	// ErrNotLeading means that the master has not yet read its registry and written its name to it. Try again soon.
	ErrNotLeading = errors.New("master: not leading yet")
	// ErrResigned means that the master no longer leads. The error also wraps the reason. Look for the new leader.
	ErrResigned = errors.New("master: leads no longer")
	// ErrDeposed means that an election ended the lead. Errors that wrap ErrResigned wrap it too then.
	ErrDeposed = errors.New("master: deposed")
	// ErrBusy means that another change of the same object is being stored. Try again soon.
	ErrBusy = errors.New("master: a change is under way")
	// ErrUnconfirmed means that an agent did not confirm a change that an operator waits for (msg.ChangeAgent.Wait): the change
	// failed there, or the connection ended first. Over HTTP it is 502. The client of package mesosv1 reports it for every change
	// that may have taken effect.
	ErrUnconfirmed = errors.New("master: the agent did not confirm the change")
	// ErrMaintenance means that the maintenance schedule, or the mode of a machine, does not allow this.
	ErrMaintenance = errors.New("master: not in this state of maintenance")
	// ErrCorrupt means that Check found a contradiction in the books. This is a bug.
	ErrCorrupt = errors.New("master: books disagree")
)

// boundError is a kind of ErrBound.
type boundError string

func (e boundError) Error() string { return string(e) }

func (boundError) Unwrap() error { return ErrBound }
