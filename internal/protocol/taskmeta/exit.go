package taskmeta

// The API of Mesos has no field for how a command has ended. So clients read it from the message of the last status, which begins with
// CommandPrefix and one of the other texts. These are Mesos's words, and must not change.
const (
	CommandPrefix        = "Command "
	ExitedWithStatus     = "exited with status "
	TerminatedWithSignal = "terminated with signal "
)
