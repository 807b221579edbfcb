// Package queue is a job queue. Use it in programs that place jobs on machines: a batch system, a pool of CI runners, a
// service that trains models. You give it jobs, agents and the time. It returns the jobs to start, and their agents.
//
// Roles share the agents by weighted dominant-resource fairness: the role with the smallest share for its weight gets
// room for its next job, until no waiting job fits. Guarantees, limits and reservations work on a tree of roles. Within
// a role, jobs start by priority, then in the order of their submission.
//
// If a job does not fit yet, Behind says whether later jobs may start before it. Three settings are off by default:
// Reclaim stops running jobs for others, Config.HalfLife remembers past use, and LeastWaste packs GPUs.
//
// A Queue is a plain value machine like offer.Allocator: it has no goroutine, clock or lock, and equal calls give equal
// results. Only one goroutine may use it at a time; give each reader a Fork. Package pool is for programs with
// goroutines. Package batch runs the same queue as a scheduler of a master.
package queue
