// Package otheruser lets a test connect to its own server as another Unix user. It needs root on Linux.
package otheruser

// UID needs no account.
const UID = 60002
