// Package simulate does the work of the command proffer soak; most programs do not need it. It runs a whole cluster in virtual time. A
// seed determines everything: agents, frameworks of several kinds, their work, operators' calls and faults. The result is a [Report] with
// figures and the first invariant that did not hold, if any. Equal configurations give equal reports, to the byte. In another version of
// this package a seed may give another run.
//
// A [Plan] is the drawn run as data. [Plan.Shrink] makes a failing plan small: it removes faults, work and frameworks as long as the same
// invariant fails. [Invariants] lists the invariants; they check the promises of [docs/failures.md §1].
//
// A run is for one goroutine, but several runs may go on at the same time, because they share nothing.
//
// [docs/failures.md §1]: https://github.com/proffer-go/proffer/blob/main/docs/failures.md#1-what-survives
package simulate
