package offline

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/replay"
)

const replayUsage = `usage: proffer replay [flags] FILE

Plays the recording of a master, an agent, a scheduler or an executor, and prints its state, one fact on each line. Every step is
compared with the recording. The command stops with status 1 at the first difference. A recording from an older release plays on, and
the command names that step at the end. FILE may be compressed with gzip; - is standard input.

  --diff N M
    	print what changed from step N to step M instead; 0 is before the first step
`

// replayOptions are the flags of proffer replay.
type replayOptions struct {
	check bool
	until uint64
	diff  []uint64 // none, or two
	file  string
}

// knownNames has the library's own policies and orders, which recordings refer to by name.
var knownNames = replay.Known{
	Policies: map[string]offer.Policy{"pack": offer.Pack(), "spread": offer.Spread()},
	Orderers: map[string]func(uint64, bool) drf.Orderer{"lottery": offer.Lottery},
}

var replayCommand = cli.Command{Name: "replay", Summary: "play the recording of a node, and print its state at any step",
	Usage: replayUsage, Args: cli.ArgsAnywhere, Interrupts: 1, Flags: replayFlags}

// run plays a recording. A step that differs or fails a check is a failure; an invalid file is a wrong argument.
func (o *replayOptions) run(c *cli.Call) error {
	return blameInput(o.play(c.Ctx, c.Stdin, c.Stdout, c.Stderr), replay.ErrDiffers, replay.ErrPanic, context.Canceled)
}

func replayFlags(f *cli.Flags) (check, run cli.Action) {
	var o replayOptions
	var steps []string
	f.PairVar(&steps, "diff", "two steps")
	f.BoolVar(&o.check, "check", false, "check after every step that the node's records agree with each other")
	o.until = replay.End
	f.Func("until", "print the state after this `STEP`; 0 is before the first one, and the default is the last one", func(text string) (err error) {
		if o.until, err = strconv.ParseUint(text, 10, 64); err != nil {
			err = errors.New("want a whole number")
		}
		return err
	})
	return func(c *cli.Call) error {
		for _, text := range steps {
			n, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				return fmt.Errorf("--diff: %q is not a step number", text)
			}
			o.diff = append(o.diff, n)
		}
		if !slices.IsSorted(o.diff) {
			return fmt.Errorf("--diff: step %d is after step %d", o.diff[0], o.diff[1])
		}
		if len(c.Args) != 1 {
			return fmt.Errorf("name one file, not %d; - is standard input", len(c.Args))
		}
		o.file = c.Args[0]
		return nil
	}, o.run
}

func (o replayOptions) play(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer) error {
	in, done, err := openTape(ctx, o.file, stdin)
	if err != nil {
		return fmt.Errorf("%s: %w", o.file, err)
	}
	defer done()
	r, err := replay.NewReader(in)
	if err != nil {
		return fmt.Errorf("%s: %w", o.file, err)
	}
	p, err := replay.NewPlayer(r, knownNames)
	if err != nil {
		return err
	}
	told := progress{command: "replay", out: stderr, now: time.Now, last: time.Now(), where: func(step int) string {
		return fmt.Sprintf("%s: step %d, byte %d", o.file, step, r.Offset())
	}}
	each := func(s replay.Step) error {
		told.tell(int(s.N))
		if o.check {
			if err := p.Machine().Check(); err != nil {
				return failure{fmt.Errorf("after step %d (%s): %w", s.N, replay.Kind(s.Input), err)}
			}
		}
		return nil
	}
	var older error // the first difference, in a recording from an older release
	playTo := func(step uint64) error {
		err := p.To(ctx, step, each)
		if d, ok := errors.AsType[*replay.Difference](err); ok && d.Older {
			older, err = cmp.Or(older, err), nil
		}
		return err
	}
	out := bufio.NewWriter(stdout)
	if err := o.print(p, playTo, out); err != nil {
		return err
	}
	if note := r.Note(); note != "" {
		fmt.Fprintf(stderr, "proffer replay: %s: %s\n", o.file, note)
	}
	if err := out.Flush(); err != nil {
		return failure{err}
	}
	return older
}

func (o replayOptions) print(p *replay.Player, playTo func(step uint64) error, out io.Writer) error {
	if o.diff == nil {
		if err := playTo(o.until); err != nil {
			return err
		}
		fmt.Fprintf(out, "step %d\n", p.Step())
		for _, l := range p.Machine().State() {
			fmt.Fprintln(out, l)
		}
		return nil
	}
	if err := playTo(o.diff[0]); err != nil {
		return err
	}
	before := p.Machine().State()
	if err := playTo(o.diff[1]); err != nil {
		return err
	}
	for _, c := range replay.Diff(before, p.Machine().State()) {
		fmt.Fprintln(out, c)
	}
	return nil
}

// openTape opens a recording. It decompresses gzip.
func openTape(ctx context.Context, name string, stdin io.Reader) (in io.Reader, done func(), err error) {
	done = func() {}
	if name == "-" {
		in = until(ctx, stdin)
	} else {
		f, err := os.Open(name)
		if err != nil {
			return nil, nil, bareError(err)
		}
		in, done = f, func() { f.Close() }
	}
	buffered := bufio.NewReaderSize(in, 1<<16)
	if magic, _ := buffered.Peek(2); !bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		return buffered, done, nil
	}
	unpacked, err := gzip.NewReader(buffered)
	return unpacked, done, err
}
