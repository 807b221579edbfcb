package taskmeta

// RemovedBy begins a master's error for a framework that an operator has torn down; the operator's name follows. A framework whose
// failover timeout has expired gets the same error code, so only this text tells a scheduler which of the two has happened.
const RemovedBy = "Framework has been removed by "
