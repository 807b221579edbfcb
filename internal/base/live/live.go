// Package live marks the configuration of a machine that runs by its own clock, and not by hand. The host sets the mark, and a tape keeps
// it. It is no setting, so it adds no name to the API of the configuration.
package live

// A Mark is embedded in a configuration, under an unexported name.
type Mark struct{ on bool }

func (m *Mark) mark() *Mark { return m }

// Marked is a pointer to a configuration with a Mark.
type Marked interface{ mark() *Mark }

// Set sets or clears the mark.
func Set(m Marked, on bool) { m.mark().on = on }

// Is reports whether the mark is set.
func Is(m Marked) bool { return m.mark().on }
