package process

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/proffer-go/proffer/internal/task/reaper"
)

// reading is a file that another program reads for this one.
type reading struct {
	from    *os.File // the program's output
	program *reaper.Process
	forget  func() bool // stops waiting for the end of the fetch
	ended   bool
}

// readAs opens a file on this host with the permissions of another user. It starts a program as that user, which reads the file.
func (f *fetcher) readAs(user *reaper.User, name string) (io.ReadCloser, error) {
	from, to, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer to.Close()
	p, err := reaper.Start(reaper.Command{Program: "cat", Args: []string{"cat", "--", name}, Env: []string{"PATH=/usr/bin:/bin"}, Dir: "/",
		User: user, Name: "fetch"}, to, nil)
	if err != nil {
		from.Close()
		return nil, err
	}
	return &reading{from: from, program: p, forget: context.AfterFunc(f.ctx, func() { p.Signal(true) })}, nil
}

// Read returns an error at the end if the program could not read the whole file.
func (r *reading) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	if err == io.EOF && !r.ended {
		r.ended = true
		if r.program.Wait() != (reaper.Exit{}) {
			return n, errors.New("the user of the command cannot read it: check that the file is there, and its permissions")
		}
	}
	return n, err
}

// Close ends the program if it is still reading.
func (r *reading) Close() error {
	r.forget()
	if !r.ended {
		r.ended = true
		r.program.Signal(true)
		r.program.Wait()
	}
	return r.from.Close()
}
