//go:build unix

package reaper

import (
	"encoding/gob"
	"errors"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Each command has its own parent process: a second process of this program, which only watches that command. It prevents that processes
// of the command escape. On Linux it inherits processes whose own parent has ended, even from other sessions and groups. The embedding
// program could not do this, because it would also inherit processes that are not the command's. When the embedding program ends or
// crashes, the parent kills them all. For a lasting command it waits some time for the next run of the program first.

// parentName is argument 0 of a parent process. It makes this program act as a parent.
const parentName = "proffer: parent of a task"

// unkillable is the time to wait for processes after SIGKILL. A process that waits for a broken disk may never end.
const unkillable = 5 * time.Second

func init() {
	if len(os.Args) == 0 || os.Args[0] != parentName {
		return
	}
	if os.Getuid() == os.Geteuid() { // a set-user-ID program must not give its rights to a caller who uses this name
		guard()
	}
	os.Exit(0)
}

// guardian runs one command and kills its remaining processes.
type guardian struct {
	pid     int // of the command's first process, which leads a session and a group
	tell    func(report)
	lasting *Lasting // nil: the command ends with the program that started it
	once    sync.Once

	mu    sync.Mutex
	asked bool // to end: SIGTERM was sent
	ended bool // the first process has
	exit  Exit
}

// guard is the main function of a parent process. See startParent for its files.
func guard() {
	for fd := 3; fd <= 5; fd++ {
		syscall.CloseOnExec(fd)
	}
	orders, reports, jobs := os.NewFile(3, "orders"), os.NewFile(4, "reports"), os.NewFile(5, "job")
	var j job
	if gob.NewDecoder(jobs).Decode(&j) != nil {
		return // the program that started it has ended
	}
	jobs.Close()
	g := &guardian{lasting: j.Lasting}
	if g.lasting != nil {
		g.tell = g.lasting.note
	} else {
		to := gob.NewEncoder(reports)
		g.tell = func(r report) { _ = to.Encode(r) }
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	finish, err := g.begin(j.Command)
	if err != nil {
		g.tell(report{Failure: err.Error()})
		return
	}
	g.tell(report{PID: g.pid})
	go func() {
		<-stop
		g.kill()
	}()
	go g.obey(orders)
	g.reap()
	finish()
	g.mu.Lock() // never unlocked, so that no other report follows
	g.tell(report{Exit: g.exit})
}

// begin starts the command. finish waits for the rest of its output.
func (g *guardian) begin(c Command) (finish func(), err error) {
	to := []*os.File{os.Stdout, os.Stderr}
	var outputs []*outputCopy
	if c.MaxOutput > 0 {
		for i, name := range []string{"stdout", "stderr"} {
			o, in, err := limitOutput(to[i], name, c.User, c.MaxOutput)
			if err != nil {
				return nil, err
			}
			defer in.Close()
			to[i], outputs = in, append(outputs, o)
		}
	}
	g.pid, err = c.start(to[0], to[1])
	return func() {
		for _, o := range outputs {
			o.finish()
		}
	}, err
}

// obey carries out orders until no program can send any.
func (g *guardian) obey(orders *os.File) {
	for order := make([]byte, 1); ; {
		switch _, err := orders.Read(order); {
		case err == nil && order[0] == orderEnd:
			g.end()
		case err != nil && g.lasting != nil:
			if orders = g.await(orders); orders == nil {
				return
			}
		default:
			g.kill()
			return
		}
	}
}

// end asks all processes of the command to end.
func (g *guardian) end() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.asked = true
	all := descendants() // before the first signal, so that processes which a handler starts do not get it
	g.signal(syscall.SIGTERM)
	for _, p := range all {
		if p.group != g.pid && !p.nested {
			_ = syscall.Kill(p.pid, syscall.SIGTERM)
		}
	}
}

// reap waits until all processes of the command have ended. If its first process ended by itself, it kills the others. If the command was
// asked to end, they keep the rest of their grace period.
func (g *guardian) reap() {
	for over := false; ; {
		options := 0
		if over { // most commands leave no processes, so the slow search through all processes of this host is not needed
			options = syscall.WNOHANG
		}
		var ws syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &ws, options, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case err != nil:
			return // none is left
		case pid == 0:
			g.kill()
			over = false
			continue
		}
		g.mu.Lock()
		if pid == g.pid {
			g.ended, g.exit = true, exitOf(ws)
		}
		over = g.ended && !(g.asked && (len(descendants()) > 0 || g.lingers()))
		g.mu.Unlock()
	}
}

// lingers reports whether the command's own group still has processes.
func (g *guardian) lingers() bool { return !g.ended || inGroup(g.pid) }

// signal sends a signal to the command's own group.
func (g *guardian) signal(s syscall.Signal) {
	if g.lingers() { // otherwise the id may belong to another process now
		_ = syscall.Kill(-g.pid, s)
	}
}

// kill kills all processes. It repeats this, because new ones may have been forked in the meantime.
func (g *guardian) kill() {
	round := func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.signal(syscall.SIGKILL)
		for _, p := range descendants() {
			_ = syscall.Kill(p.pid, syscall.SIGKILL)
		}
	}
	g.once.Do(func() {
		round()
		go func() {
			for start, wait := time.Now(), time.Millisecond; time.Since(start) < unkillable; wait = min(2*wait, 50*time.Millisecond) {
				time.Sleep(wait)
				round()
			}
			g.mu.Lock()
			if !g.ended {
				g.exit = exitOf(syscall.WaitStatus(syscall.SIGKILL))
			}
			g.tell(report{Exit: g.exit})
			os.Exit(1)
		}()
	})
}

// relative is a process that descends from this one.
type relative struct {
	pid, group int
	// nested means that it is the parent of another command, or descends from one. The program that started that command passes SIGTERM on,
	// with the right grace period. A parent that gets SIGTERM kills at once.
	nested bool
}

// exitOf translates an exit status.
func exitOf(ws syscall.WaitStatus) Exit {
	if !ws.Signaled() {
		return Exit{Status: ws.ExitStatus()}
	}
	name := ws.Signal().String()
	return Exit{Signal: strings.ToUpper(name[:1]) + name[1:]}
}
