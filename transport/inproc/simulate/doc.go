// Package simulate runs a whole cluster in virtual time. A seed determines everything: agents, frameworks of several kinds, their
// work, operators' calls and faults. The result is a Report with figures and the first invariant that did not hold, if any. Equal
// configurations give equal reports, to the byte. In another version of this package a seed may give another run.
//
// A Plan is the drawn run as data. Shrink makes a failing plan small: it removes faults, work and frameworks as long as the same
// invariant fails. Invariants lists the invariants; each is in a file of its own (docs/design.md §4, §5;
// docs/failures.md §1, §2, §3, §5, §7, §9).
//
// A run is for one goroutine, but several runs may go on at the same time, because they share nothing.
package simulate
