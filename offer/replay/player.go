package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
)

// End stands for the number of the last step.
const End uint64 = math.MaxUint64

// Player replays a tape on a [Machine]. If a step differs from the tape, it returns a [*Difference].
type Player struct {
	r *Reader
	m *Machine
	n uint64
}

// NewPlayer returns a player before its first step. The errors are the same as for New.
func NewPlayer(r *Reader, known Known) (*Player, error) {
	m, err := New(r.Header(), known)
	if err != nil {
		return nil, err
	}
	m.d.form = r.digest
	return &Player{r: r, m: m}, nil
}

// Machine returns the machine after the steps so far. Only read it.
func (p *Player) Machine() *Machine { return p.m }

// Step returns the number of the latest step. The first step is 1. Before it, Step returns 0.
func (p *Player) Step() uint64 { return p.n }

// Next executes one step. After the last one it returns io.EOF. It returns a *Difference if the effects of the step
// differ from the record. You can read the machine and continue after that, but its state is not the recorded one.
// Other errors come from the Reader or wrap ErrPanic.
func (p *Player) Next() (Step, error) {
	s, err := p.r.Next()
	if err != nil {
		return s, err
	}
	p.n = s.N
	sum, err := p.m.step(s)
	if err == nil && s.Known && sum != s.Digest {
		err = &Difference{Step: s.N, Input: s.Input, Recorded: s.Digest, Here: sum, Older: p.r.Header().older}
		if p.r.Header().older {
			err = cmp.Or(p.m.answerMark(s), err)
		}
	}
	return s, err
}

// To executes the steps up to n, or all steps for End. It stops at the first error, and when ctx ends. If each is not
// nil, To calls it after every step and stops if it returns an error. The error wraps ErrNoStep if the tape ends before
// step n. A tape from an older release plays on after a [Difference]; To then returns the first one.
func (p *Player) To(ctx context.Context, n uint64, each func(Step) error) error {
	var first error
	for p.n < n {
		if ctx.Err() != nil {
			return fmt.Errorf("replay: stopped after step %d: %w", p.n, ctx.Err())
		}
		s, err := p.Next()
		if err == io.EOF {
			if n == End {
				return first
			}
			return fmt.Errorf("%w: step %d was requested, but the tape has %d", ErrNoStep, n, p.n)
		}
		if d, ok := errors.AsType[*Difference](err); ok && d.Older {
			first, err = cmp.Or(first, err), nil
		}
		if err == nil && each != nil {
			err = each(s)
		}
		if err != nil {
			return err
		}
	}
	return first
}
