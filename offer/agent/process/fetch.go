package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/msg"
)

// maxFetch is the default of Options.MaxFetch.
const maxFetch = 4 << 30

const (
	stalled   = time.Minute // timeout while a server sends nothing
	fetchTime = time.Hour   // timeout for all files of a command
)

// fetcher downloads or copies the files of a command's URIs into its sandbox.
type fetcher struct {
	ctx   context.Context
	box   *os.Root
	left  int64           // bytes that may still be written
	user  *reaper.User    // of the command; nil: the one of this program
	links map[string]bool // that archives have made
	dirs  []dirTime       // of the current archive
}

// fetch downloads or copies the files of uris into the sandbox of a command.
func (l *Launcher) fetch(ctx context.Context, c reaper.Command, uris []msg.URI) error {
	ctx, cancel := context.WithTimeoutCause(ctx, fetchTime, fmt.Errorf("the command's files were not fetched within %v", fetchTime))
	defer cancel()
	box, err := os.OpenRoot(c.Dir) // a Root, so that no link leads out of the sandbox
	if err != nil {
		return fmt.Errorf("%w: its sandbox: %w", ErrCommand, err)
	}
	defer box.Close()
	f := &fetcher{ctx: ctx, box: box, left: min(cmp.Or(l.opts.MaxFetch, maxFetch), math.MaxInt64-1), user: c.User, links: map[string]bool{}}
	for _, u := range uris {
		if err := f.fetch(u); err != nil {
			return fmt.Errorf("%w: fetch %q: %w", ErrCommand, withoutSecrets(u.Value), err)
		}
	}
	return nil
}

// fetch downloads or copies a file, and unpacks it if it is an archive.
func (f *fetcher) fetch(u msg.URI) error {
	name := u.OutputFile
	if name == "" {
		name = u.Value
		if at, err := url.Parse(u.Value); err == nil && at.Scheme != "" {
			name = at.Path
		}
		name = path.Base(name)
	}
	if name = path.Clean(name); name == "." || name == "/" {
		return errors.New("the URI has no file name; set output_file")
	}
	from, err := f.open(u.Value)
	if err != nil {
		return err
	}
	defer from.Close()
	mode := os.FileMode(0o644)
	if u.Executable {
		mode = 0o755
	}
	if err := f.write(name, mode, from); err != nil {
		return err
	}
	if u.Extract && !u.Executable {
		return f.unpack(name)
	}
	return nil
}

// open opens a file on this host or on a web server.
func (f *fetcher) open(value string) (io.ReadCloser, error) {
	scheme, _, remote := strings.Cut(value, "://")
	switch {
	case !remote:
		return f.local(value)
	case strings.EqualFold(scheme, "file"):
		return f.local(strings.TrimPrefix(value[len("file://"):], "localhost"))
	case strings.EqualFold(scheme, "http"), strings.EqualFold(scheme, "https"):
		return f.download(value)
	}
	return nil, fmt.Errorf("%s is not supported; use an HTTP URL, or the path of a file on the agent", scheme)
}

func (f *fetcher) local(name string) (io.ReadCloser, error) {
	if !path.IsAbs(name) {
		return nil, errors.New("its path is not absolute")
	}
	if f.user != nil {
		return f.readAs(f.user, name)
	}
	if info, err := os.Stat(name); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, errors.New("it is not a regular file")
	}
	return os.Open(name)
}

// write writes a file within the sandbox.
func (f *fetcher) write(name string, mode os.FileMode, from io.Reader) error {
	if err := f.clear(name); err != nil {
		return err
	}
	to, err := f.box.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	n, err := io.Copy(to, io.LimitReader(contextReader{f.ctx, from}, f.left+1))
	f.left -= n
	if f.left < 0 {
		err = errTooLarge
	}
	return errors.Join(err, to.Chmod(mode), to.Close())
}

var errTooLarge = errors.New("the files exceed the size limit for one command")

// clear makes room for a new file or link. It removes an existing one, so that nothing is written through a link.
func (f *fetcher) clear(name string) error {
	if err := f.box.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	if to, err := f.box.Readlink(name); err == nil && !f.links[name] && path.IsAbs(to) {
		if info, err := os.Stat(to); err == nil && info.IsDir() {
			return fmt.Errorf("%q would replace the link to a volume; choose another container path", name)
		}
	}
	if err := f.box.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// contextReader ends with its context.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (r contextReader) Read(b []byte) (int, error) {
	if err := context.Cause(r.ctx); err != nil {
		return 0, err
	}
	return r.Reader.Read(b)
}
