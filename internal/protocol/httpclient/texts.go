package httpclient

// These texts tell apart refusals with the same status. Released clients and servers rely on them, so they must not change.
const (
	// NoSuchPath begins a master's own 404 for a path that it does not serve.
	NoSuchPath = "There is nothing at this path."
	// AgentServes begins an agent's own 404 for a path that it does not serve.
	AgentServes = "This agent serves"
	// NoEffect ends the 503 for a request that a master has not looked at. One that loses its lead during a change sends the same status.
	NoEffect = " The request has had no effect."
)
