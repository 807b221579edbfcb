package taskmeta

// RemovedBy begins a master's error for a framework that an operator has torn down; the operator's name follows. A framework whose
// failover timeout has expired gets the same error code, and commit 2750338d knows no msg.ErrTornDown. It sends and reads only this text.
const RemovedBy = "Framework has been removed by "
