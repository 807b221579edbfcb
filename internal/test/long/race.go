//go:build race

package long

// Slowdown is the factor for time limits of tests. The race detector makes code about ten times slower.
const Slowdown = 10
