//go:build unix

package reaper

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Starting a parent process costs ten times as much as starting a small command. So a parent gets another command if the last one has
// ended by itself and has left no process. It never has two at once.

// maxIdle is how long a parent process waits for another command.
const maxIdle = time.Second

// parent is a parent process, as the program that started it sees it.
type parent struct {
	*line
	process *exec.Cmd
	uid     int         // of this program when it started the parent; it may give up its rights
	expiry  *time.Timer // runs while it is idle
}

// pool has the idle parents, with the most recent one last.
var pool struct {
	sync.Mutex
	idle []*parent
}

// assign gives a job to a parent process. optional has its files after ordersFile; the last ones may be nil.
func assign(j job, stdout, stderr, orders *os.File, optional ...*os.File) (p *parent, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("start its parent process: %w", err)
		}
	}()
	if j.Command.Dir, err = filepath.Abs(j.Command.Dir); err != nil {
		return nil, err
	}
	if _, err = os.Stat(j.Command.Dir); err != nil {
		return nil, err
	}
	files, uid := []*os.File{stdout, stderr, orders}, os.Geteuid()
	for _, f := range optional {
		if f != nil {
			files = append(files, f)
		}
	}
	for i := range files {
		if files[i] == nil {
			if files[i], err = os.OpenFile(os.DevNull, os.O_WRONLY, 0); err != nil {
				return nil, err
			}
			defer files[i].Close()
		}
	}
	if p = takeIdle(func(p *parent) bool { return p.uid == uid }); p != nil {
		if p.send(j, files...) == nil {
			return p, nil
		}
		p.kill() // somebody has killed it
	}
	if p, err = startParent(uid); err != nil {
		return nil, err
	}
	if err = p.send(j, files...); err != nil {
		p.kill()
		return nil, err
	}
	return p, nil
}

func startParent(uid int) (*parent, error) {
	self, err := Self()
	if err != nil {
		return nil, err
	}
	l, theirs, err := newLine()
	if err != nil {
		return nil, err
	}
	var said beginning
	process := &exec.Cmd{Path: self, Args: []string{parentName, strings.Repeat(" ", maxTitle)}, Dir: StartDir(),
		Env:        append(os.Environ(), "GOMAXPROCS=1"), // it mostly waits; more threads would only cost time
		ExtraFiles: []*os.File{theirs}, SysProcAttr: &syscall.SysProcAttr{Setsid: true}, Stderr: &said, WaitDelay: time.Second}
	err = process.Start()
	theirs.Close() // otherwise this program would not notice its end
	if err != nil {
		l.socket.Close()
		return nil, err
	}
	p := &parent{line: l, process: process, uid: uid}
	if _, err := p.hearSoon(); err != nil {
		p.close()
		return nil, fmt.Errorf("this program was started a second time as the parent, and ended in its initialization (%v): %s", process.ProcessState,
			cmp.Or(string(bytes.TrimSpace(said)), "it printed nothing"))
	}
	return p, nil
}

// beginning keeps the first bytes of a process's output.
type beginning []byte

func (b *beginning) Write(more []byte) (int, error) {
	const most = 2000
	*b = append(*b, more[:min(len(more), most-len(*b))]...)
	return len(more), nil
}

// takeIdle removes the most recent parent that fits from the pool. It returns nil if there is none.
func takeIdle(fits func(*parent) bool) *parent {
	pool.Lock()
	defer pool.Unlock()
	for i, p := range slices.Backward(pool.idle) {
		if fits(p) {
			p.expiry.Stop()
			pool.idle = slices.Delete(pool.idle, i, i+1)
			return p
		}
	}
	return nil
}

// release puts a parent into the pool if its last report allows that. Otherwise it waits for the parent's end.
func (p *parent) release(last report) {
	if !last.Idle {
		p.close()
		return
	}
	pool.Lock()
	defer pool.Unlock()
	pool.idle = append(pool.idle, p)
	p.expiry = time.AfterFunc(maxIdle, func() {
		if takeIdle(func(other *parent) bool { return other == p }) != nil {
			p.dismiss()
		}
	})
}

// close tells a parent that no more jobs follow, and waits for its end.
func (p *parent) close() {
	p.socket.Close()
	_ = p.process.Wait()
}

// dismiss ends an idle parent, even if somebody has stopped it.
func (p *parent) dismiss() {
	defer time.AfterFunc(unkillable, func() { _ = p.process.Process.Kill() }).Stop()
	p.close()
}

func (p *parent) kill() {
	_ = p.process.Process.Kill()
	p.close()
}

// EndIdle ends the parent processes that have no command, and waits for them. Without it they end after a second, or with this program.
func EndIdle() {
	var ending sync.WaitGroup
	all := func(*parent) bool { return true }
	for p := takeIdle(all); p != nil; p = takeIdle(all) {
		ending.Go(p.dismiss)
	}
	ending.Wait()
}
