// Package telemetry runs the code of docs/calls.md with the real OpenTelemetry library. It is a module of its own, so that Proffer does not
// depend on that library.
package telemetry
