package msg

// Inputs of a driver's session that come from the program.
type (
	// Call asks the session to send a scheduler's call, or an executor's update or message.
	Call struct{ Body Message }
	// StopDriver ends a session. With Failover a scheduler only disconnects; else it removes its framework.
	StopDriver struct{ Failover bool }
	// AbortDriver ends the callbacks of a session, and nothing else.
	AbortDriver struct{}
)

func (Call) isInput()        {}
func (StopDriver) isInput()  {}
func (AbortDriver) isInput() {}

// DriverStatus is a driver's state, with the numbers of the Mesos API.
type DriverStatus uint8

// The states of a driver.
const (
	DriverNotStarted DriverStatus = 1
	DriverRunning    DriverStatus = 2
	DriverAborted    DriverStatus = 3
	DriverStopped    DriverStatus = 4
)
