// Package isolate runs a test in a process of its own on Linux: as another user, or in a private mount namespace.
package isolate
