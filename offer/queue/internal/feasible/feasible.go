// Package feasible lets a pool ask cheaply whether a job could ever start. Queue.Why also says so, but for a job that only lacks free room
// it visits every agent, and searches for jobs to stop. A method would stay exported for ever.
package feasible

// Job reports whether a job of a *queue.Queue would fit if all agents were idle and active. Package queue sets it once, in an init function.
var Job func(queue any, id string) bool
