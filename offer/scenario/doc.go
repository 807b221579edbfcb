// Package scenario does the work of the command proffer sim; most programs do not need it. It replays the events of an allocator from a
// file, step by step, and returns the offers after each step. Equal files, rules and seeds give equal results, byte for byte.
//
// A file is JSON, {"cases":[…]}. Each case has a name, options and steps. It may also have records: the results of each step, and the books
// at the end. [Parse] reads a file and refuses unknown fields. [New] and [Replay.Next] replay a case on its own allocator, one step at a
// time. [Result.Compare] and [Final.Compare] compare the results with the records. The simulator, golden tests and fuzz tests all use this
// package.
//
// A step is one event, or several with atomic. Time only passes in advance, which is one jump. After each step, all due work is done before
// the next one. Some rules never rescind offers, such as those of [Strict]. Then an offer counts as used at once, because only a step can
// return it. With other rules an offer stays open until a step answers it or the allocator rescinds it ([docs/allocator.md §8]).
//
// # The format
//
// A case is {"name","seed","options","steps","final"}. The options are allocation_interval in seconds, fairness_exclude
// (names that are ignored in shares), min_allocatable (a list of quantities as text) and no_min_allocatable. A step is
// {"op",…} with these fields, where ? marks optional ones:
//
//	add_agent                  agent, resources, used?, capabilities?, hostname?, attributes?
//	update_agent               agent, resources?, capabilities?, hostname?, attributes?  (used? is ignored: used resources stay)
//	remove_agent, activate_agent, deactivate_agent                    agent
//	add_framework              framework, roles, suppressed_roles?, capabilities?, active?, used?, min_allocatable?,
//	                           constraints?
//	update_framework           the same; active and used are ignored
//	remove_framework, activate_framework, deactivate_framework        framework
//	suppress, revive           framework, roles? (absent: all)
//	recover                    framework, role, agent, resources, refuse_seconds? or default_filter?, is_allocated?
//	decline_all                framework?, role?, agent?, refuse_seconds? or default_filter?, expanded? (recorded recovers)
//	transition_to_allocated    framework, role, agent, resources
//	update_allocation          framework, role, agent, offered, operations
//	update_available           agent, operations
//	update_weights             weights (role → number)
//	update_quota               role, guarantees?, limits? (quantities as text; both absent: no quota)
//	whitelist                  hosts? (absent: all)
//	pause, resume
//	recover_state              expected_agents?, quotas? (role → guarantees and limits)
//	advance                    seconds
//	atomic                     ops
//
// Resources are text or a list of Resource messages. Operations are {"type","resources"} with RESERVE, UNRESERVE, CREATE or DESTROY. In
// add_agent, used maps frameworks to {"role","resources"}; in add_framework it maps agents. A framework without a list of capabilities only
// has MULTI_ROLE. An agent without a list has all capabilities. Attributes are text, "rack:r1;disks:4". Constraints are written as for
// [offer.Constraints], {"role_constraints":{role:{"groups":[…]}}}. A framework without constraints may use every agent. is_allocated has no
// effect. A null field counts as absent. Unknown and duplicate fields are errors, and so are names with invisible characters.
//
// The records of a step are fields of the step. allocation_runs and offers (framework → role → agent → {"text","json"}) belong to any step,
// but not to the steps inside atomic and expanded: there the outer step has them. result belongs to update_available, and is ok, error or
// failed, with an optional reason after a colon. resulting belongs to update_allocation. Both are also compared inside atomic. If a step
// inside atomic is refused, the result of the atomic step names it. See [Recorded] and [Final]. Any step may have comment, nondeterministic
// and alternatives. They are for people and are ignored.
//
// Returned values belong to the caller. Resource sets are immutable. Only one goroutine may use a [Replay] at a time. Any number may use a
// parsed [File].
//
// [docs/allocator.md §8]: https://github.com/proffer-go/proffer/blob/main/docs/allocator.md#8-mesoss-rules
package scenario
