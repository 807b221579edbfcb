package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/reaper"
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
	left  int64        // bytes that may still be written
	user  *reaper.User // of the command; nil: the one of this program
	links []string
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
	f := &fetcher{ctx: ctx, box: box, left: min(cmp.Or(l.opts.MaxFetch, maxFetch), math.MaxInt64-1), user: c.User}
	for _, u := range uris {
		if err := f.fetch(u); err != nil {
			return fmt.Errorf("%w: fetch %q: %w", ErrCommand, u.Value, err)
		}
	}
	return nil
}

// fetch downloads or copies a file, and unpacks it if it is an archive (docs/frameworks.md §4).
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

// stream is the body of an HTTP answer. A read fails if the server sends nothing for too long.
type stream struct {
	ctx      context.Context
	stop     context.CancelCauseFunc
	patience *time.Timer
	body     io.ReadCloser
}

func (f *fetcher) download(where string) (io.ReadCloser, error) {
	r, err := http.NewRequest(http.MethodGet, where, nil)
	if err != nil {
		return nil, err
	}
	s := &stream{}
	s.ctx, s.stop = context.WithCancelCause(f.ctx)
	s.patience = time.AfterFunc(stalled, func() { s.stop(fmt.Errorf("the server sent nothing for %v", stalled)) })
	a, err := http.DefaultClient.Do(r.WithContext(s.ctx))
	if err != nil {
		s.body = http.NoBody
		return nil, errors.Join(cmp.Or(context.Cause(s.ctx), err), s.Close())
	}
	s.body = a.Body
	if a.StatusCode != http.StatusOK {
		s.Close()
		return nil, fmt.Errorf("the server answers %s", a.Status)
	}
	return s, nil
}

// Read reads the body.
func (s *stream) Read(b []byte) (int, error) {
	n, err := s.body.Read(b)
	s.patience.Reset(stalled)
	if err != nil && err != io.EOF {
		err = cmp.Or(context.Cause(s.ctx), err)
	}
	return n, err
}

// Close ends the download.
func (s *stream) Close() error {
	s.patience.Stop()
	s.stop(nil)
	return s.body.Close()
}

// write writes a file within the sandbox.
func (f *fetcher) write(name string, mode os.FileMode, from io.Reader) error {
	if err := f.box.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	to, err := f.box.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	n, err := io.Copy(to, io.LimitReader(contextReader{f.ctx, from}, f.left+1))
	f.left -= n
	if f.left < 0 {
		err = errors.New("the files exceed the size limit for one command")
	}
	return errors.Join(err, to.Chmod(mode), to.Close())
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
