package taskmeta

// SurvivorsLabel is in the last status of a task with processes that have survived SIGKILL. Its value is as in msg.Exited.Survivors.
// The agent removes it.
const SurvivorsLabel = "proffer/survivors"
