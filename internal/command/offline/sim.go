package offline

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/scenario"
)

const simUsage = `usage: proffer sim [flags] FILE…

Replays scenario files on an allocator. It prints a JSON object for each step, and after each case one with the final resources and sort
orders. A FILE may be compressed with gzip; - is standard input. By default a case uses this library's own rules, and the seed in the
file. To try it:

  proffer sim --sample >sample.json
  proffer sim --table sample.json

A file is {"cases":[{"name":NAME,"steps":[STEP,…]},…]}. A case may also have a "seed", and "options" with allocation_interval
in seconds. Each STEP is {"op":OP,…} with the fields of its OP; fields in brackets are optional:

  add_agent                 agent, resources, [attributes], [hostname], [used], [capabilities]
  update_agent              agent, [resources], [attributes], [hostname], [capabilities]
  remove_agent, activate_agent, deactivate_agent                  agent
  add_framework             framework, roles, [suppressed_roles], [capabilities], [active], [constraints]
  update_framework          the same
  remove_framework, activate_framework, deactivate_framework      framework
  recover                   framework, role, agent, resources, [refuse_seconds]: gives resources of an offer or task back
  decline_all               [framework], [role], [agent], [refuse_seconds]: gives all offers back
  suppress, revive          framework, [roles]
  update_weights            weights, as {"ROLE":2}
  update_quota              role, [guarantees], [limits]
  advance                   seconds
  pause, resume             nothing

Resources are text, such as "cpus:4;mem:1024". go doc github.com/proffer-go/proffer/offer/scenario has the details.

  --explain FRAMEWORK AGENT
    	print after each step what each role of the framework would get from the agent, or which gate refuses it
`

// simOptions are the flags of proffer sim.
type simOptions struct {
	strict, check, table bool
	seed                 *uint64
	explain              []string // none, or a framework and an agent
	sample               bool
}

// simSample is a small scenario file.
//
//go:embed sample.json
var simSample string

var simCommand = cli.Command{Name: "sim", Summary: "replay scenario files on an allocator", Usage: simUsage, Args: cli.ArgsAnywhere,
	Interrupts: 1, Flags: simFlags}

// run replays the files. An error names the file, case and step. An interrupt ends it between two steps.
func (o *simOptions) run(c *cli.Call) error {
	if o.sample {
		fmt.Fprint(c.Stdout, simSample)
	}
	s := &simulation{
		simOptions: *o, ctx: c.Ctx, stdin: c.Stdin, tell: c.Tell, out: bufio.NewWriterSize(c.Stdout, 1<<16),
		progress: progress{out: c.Stderr, now: time.Now, last: time.Now()},
	}
	for _, name := range c.Args {
		err := s.file(name)
		if flushed := s.out.Flush(); err == nil && flushed != nil {
			err = failure{flushed}
		}
		if err != nil {
			return blameInput(fmt.Errorf("%s: %w", name, err), scenario.ErrDiffers)
		}
	}
	return nil
}

func simFlags(f *cli.Flags) (check, run cli.Action) {
	var o simOptions
	f.PairVar(&o.explain, "explain", "a framework and an agent")
	f.BoolVar(&o.strict, "strict", false, "use the rules of Mesos: agents in order of id, pieces in order of their text, no rescinded offers")
	f.BoolVar(&o.check, "check", false, "compare with the results in the file, and stop with status 1 at the first step that differs")
	f.BoolVar(&o.table, "table", false, "print a readable table instead of JSON")
	f.BoolVar(&o.sample, "sample", false, "print a small example of a scenario file, and exit")
	seed := f.Uint64("seed", 0, "seed for random orders, instead of the seed in the file")
	return func(c *cli.Call) (err error) {
		if f.Has("seed") {
			o.seed = seed
		}
		switch {
		case o.sample && len(c.Args) > 0:
			return errors.New("--sample takes no FILE")
		case !o.sample && len(c.Args) == 0:
			return errors.New("name a file, or - for standard input; proffer sim --sample prints an example")
		}
		return nil
	}, o.run
}

// simulation plays files.
type simulation struct {
	simOptions
	ctx      context.Context
	stdin    io.Reader
	tell     func(string)
	out      *bufio.Writer
	progress progress
}

func (s *simulation) file(name string) error {
	data, err := s.read(name)
	if err != nil {
		return err
	}
	f, err := scenario.Parse(data, scenario.Bounds{})
	if err != nil {
		return err
	}
	for i := range f.Cases {
		s.progress.where = func(step int) string {
			return fmt.Sprintf("%s: case %d of %d, step %d of %d", name, i+1, len(f.Cases), step, len(f.Cases[i].Steps))
		}
		if err := s.play(&f.Cases[i]); err != nil {
			return err
		}
		for _, unknown := range unknownNames(f.Cases[i].Steps) {
			s.tell(fmt.Sprintf("warning: %s: case %.100q: %s", name, f.Cases[i].Name, unknown))
		}
	}
	return nil
}

// read returns the text of a file. It decompresses gzip, and stops at the largest size that may be parsed.
func (s *simulation) read(name string) ([]byte, error) {
	var in io.Reader
	if name == "-" {
		in = until(s.ctx, s.stdin)
	} else {
		f, err := os.Open(name)
		if err != nil {
			return nil, bareError(err)
		}
		defer f.Close()
		in = f
	}
	most := int64(scenario.Bounds{}.MaxBytes()) + 1
	buffered := bufio.NewReader(in)
	if magic, _ := buffered.Peek(2); !bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		data, err := io.ReadAll(io.LimitReader(buffered, most))
		return data, bareError(err)
	}
	unpacked, err := gzip.NewReader(buffered)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(unpacked, most))
}

// bareError removes the parts of an error that the caller prints already.
func bareError(err error) error {
	if p := new(os.PathError); errors.As(err, &p) {
		return p.Err
	}
	return err
}

func (s *simulation) config(c *scenario.Case) scenario.Config {
	cfg := scenario.Default(c.Seed)
	if s.strict {
		cfg = scenario.Strict()
	}
	if s.seed != nil {
		cfg.Seed = *s.seed
	}
	return cfg
}

// play plays one case.
func (s *simulation) play(c *scenario.Case) error {
	r, err := scenario.New(c, s.config(c))
	if err != nil {
		return err
	}
	if err := s.begin(c); err != nil {
		return err
	}
	for n := 1; r.More(); n++ {
		if s.ctx.Err() != nil {
			return fmt.Errorf("%w before step %d of %d of case %s", cli.ErrInterrupted, n, len(c.Steps), c.Name)
		}
		s.progress.tell(n)
		step := r.Step()
		res, err := r.Next()
		if err != nil {
			return err
		}
		if err := s.print(r, step, res); err != nil {
			return err
		}
		if s.check {
			if err := res.Compare(step); err != nil {
				return err
			}
		}
	}
	return s.end(c, r)
}

// end prints the final resources and sort orders, and compares them with the file.
func (s *simulation) end(c *scenario.Case, r *scenario.Replay) error {
	f, err := r.Final()
	if err != nil {
		return err
	}
	if s.table {
		err = s.writeFinal(f)
	} else {
		err = s.write(map[string]any{"case": c.Name, "final": f})
	}
	if err == nil && s.check && c.Final != nil {
		err = f.Compare(c.Final)
		if err != nil {
			err = &scenario.Error{Case: c.Name, Step: scenario.NoStep, Err: err}
		}
	}
	return err
}

// reasons returns the answer to --explain.
func (s *simulation) reasons(r *scenario.Replay) []scenario.Reason {
	if s.explain == nil {
		return nil
	}
	return r.Explain(offer.FrameworkID(s.explain[0]), offer.AgentID(s.explain[1]))
}

// progress prints the position of a long replay, once a second.
type progress struct {
	command string // "" sim
	out     io.Writer
	now     func() time.Time
	last    time.Time
	where   func(step int) string
}

func (p *progress) tell(step int) {
	if now := p.now(); now.Sub(p.last) >= time.Second {
		p.last = now
		fmt.Fprintf(p.out, "proffer %s: %s\n", cmp.Or(p.command, "sim"), p.where(step))
	}
}
