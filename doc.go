// Package proffer is documentation: the vocabulary, the map and the life of one offer. Everything that runs is in the
// packages below it; each can be taken alone.
//
// # Vocabulary, in reading order
//
//   - resource: something an agent has, by name: cpus, mem and disk are scalars (held in thousandths), ports are ranges,
//     others may be sets. Resources is an immutable collection of them (package resource).
//   - agent: a machine with resources and attributes. It reports both, and runs tasks (packages detect, offer/agent).
//   - role: "*" or a path such as eng/web. It bears a weight, a guarantee, a limit and reservations (packages role,
//     role/quota).
//   - reservation: resources set aside for a role; static when the agent was started with it, dynamic when a framework or
//     an operator made it. A persistent volume is reserved disk with a name, whose files outlive a task (package
//     reservation).
//   - framework: a tenant. Its scheduler subscribes to roles, is made offers and launches tasks; its executors run them on
//     agents (package offer/framework).
//   - dominant share: the largest fraction of any resource of the cluster that a client holds. The client with the lowest share, divided
//     by its weight, is next (package drf).
//   - offer: resources of one agent put before one framework for one role, until it accepts, declines or they are taken
//     back. No other framework gets these resources meanwhile (package offer).
//   - filter: resources that a framework refused, and how long they are not offered to it again.
//   - guarantee and limit: the amount that is kept for a role while it needs it, and the most that the role may get.
//   - master: keeps the books of the cluster and decides, through the allocator, who is offered what (package
//     offer/master).
//
// # The map
//
// An arrow reads "may import"; packages in one row do not import each other. A test in internal/guard checks this.
//
//	cmd/proffer   offer/offertest              the command, thin; a cluster for tests, properties for policies
//	   ↓
//	transport/daemon                           a real master, agent or local cluster in your program
//	   ↓
//	offer/agent/process  transport/mesosv1     tasks as processes; the HTTP API of Mesos
//	   ↓
//	transport/inproc     detect                the reference transport; what this host has
//	   ↓                    ↓
//	transport/host          ↓                  goroutines, clocks, wires, disks
//	   ↓                    ↓
//	offer/master  offer/agent  offer/framework the machines: inputs and time in, messages and effects out
//	   ↓           ↓    transport              the contract with the wires
//	offer/registry ↓                           what a master must remember (offer/registry/filestore: in a directory)
//	   ↓           ↓
//	offer/msg      ↓                           what crosses them
//	   ↓           ↓
//	offer ← offer/scenario  offer/queue        the allocator; recorded scenarios replayed on it; a job queue
//	   ↓           ↓
//	drf  role/quota  reservation               who is next; how much at least and at most; what may change hands
//	   ↓           ↓
//	resource → role                            values
//
// Beside them stand transport/transporttest and offer/registry/registrytest, the suites that every transport and every store
// passes, resource/resourcetest, generators, and offer/queue/pool, the job queue for programs with goroutines.
//
// From offer/registry down to role, offer/scenario, offer/queue, and the three machines, everything is pure: no goroutine, clock,
// lock, random source, socket, file or logger. Equal state and equal input give equal output, byte for byte. Hosts own the rest.
//
// # The life of one offer
//
//  1. An agent registers with its resources; the master adds them to the allocator.
//  2. A scheduler subscribes; its roles enter the tree.
//  3. The allocator runs: it picks a client for the free resources, and applies gates, quota and filters. Free becomes offered.
//  4. The master sends the offers.
//  5. The scheduler accepts with a list of operations, in order (reserve, create a volume, launch), or declines. What it
//     does not use returns under a filter.
//  6. The master tells the agent to run the task. Offered becomes allocated.
//  7. The agent starts the executor, if it does not run yet, and hands it the task.
//  8. The executor reports states. The agent sends each until it is acknowledged. A terminal state frees the resources.
//  9. The scheduler acknowledges, and the agent forgets the update.
//
// Per agent, name and tags, offered + allocated + free is always the total, or the use where that is larger. Check
// recomputes it from the ledgers.
//
// The manual is in the folder docs: begin with start.md.
package proffer
