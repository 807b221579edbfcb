//go:build !race

package long

// Slowdown is the factor for time limits of tests. It is larger with the race detector.
const Slowdown = 1
