//go:build unix

package reaper

import (
	"encoding/gob"
	"errors"
	"io"
	"os"
	"runtime"
	"syscall"
	"time"
)

// line is a socket between two processes of this program. One sends a job with its files; the other one answers with reports. The next job
// follows only after the last report.
type line struct {
	socket *os.File
	out    *gob.Encoder
	in     *gob.Decoder
}

// lineFD is the descriptor of the line in a process that gets jobs.
const lineFD = 3

// The files of a job, in their order.
const (
	stdoutFile = iota
	stderrFile
	ordersFile
	lifeFile   // only for a lasting command
	writerFile // the other end of stdinFile, if that is a pipe
	maxFiles
	stdinFile = lifeFile // only for other commands, and they may lack it
)

// openLine returns the line on a descriptor. Child processes do not inherit it.
func openLine(fd int) *line {
	syscall.CloseOnExec(fd)
	_ = syscall.SetNonblock(fd, true) // so that waiting needs no thread
	socket := os.NewFile(uintptr(fd), "line")
	return &line{socket: socket, out: gob.NewEncoder(socket), in: gob.NewDecoder(socket)}
}

// newLine returns a line, and its other end for a new process.
func newLine() (*line, *os.File, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	syscall.CloseOnExec(fds[1])
	return openLine(fds[0]), os.NewFile(uintptr(fds[1]), "line"), nil
}

// send sends a job. After an error the other process has not got the whole job, so it starts nothing.
func (l *line) send(j job, files ...*os.File) error {
	var fds []int
	for _, f := range files {
		fds = append(fds, int(f.Fd()))
	}
	_ = l.socket.SetWriteDeadline(time.Now().Add(patience))
	err := l.retry(syscall.RawConn.Write, func(fd int) error { return syscall.Sendmsg(fd, []byte{0}, syscall.UnixRights(fds...), nil, 0) })
	if err != nil {
		return err
	}
	return l.out.Encode(j)
}

// receive waits for a job. The caller must not start a process meanwhile, which would inherit the files.
func (l *line) receive() (j job, files []*os.File, err error) {
	rights := make([]byte, syscall.CmsgSpace(4*maxFiles))
	var size, flags int
	err = l.retry(syscall.RawConn.Read, func(fd int) (err error) {
		_, size, flags, _, err = syscall.Recvmsg(fd, make([]byte, 1), rights, 0)
		return err
	})
	if err != nil {
		return j, nil, err
	}
	messages, _ := syscall.ParseSocketControlMessage(rights[:size])
	if len(messages) == 0 || flags&syscall.MSG_CTRUNC != 0 {
		return j, nil, io.EOF
	}
	fds, err := syscall.ParseUnixRights(&messages[0])
	if err != nil {
		return j, nil, err
	}
	for i, fd := range fds {
		syscall.CloseOnExec(fd)
		if i == ordersFile && runtime.GOOS == "linux" { // then waiting needs no thread; other systems cannot do that for named pipes
			_ = syscall.SetNonblock(fd, true)
		}
		files = append(files, os.NewFile(uintptr(fd), "file of a job"))
	}
	err = l.in.Decode(&j)
	return j, files, err
}

// retry makes a system call on the socket as soon as that is possible. when is RawConn's Read or Write.
func (l *line) retry(when func(syscall.RawConn, func(uintptr) bool) error, call func(fd int) error) error {
	raw, err := l.socket.SyscallConn()
	if err != nil {
		return err
	}
	waitErr := when(raw, func(fd uintptr) bool {
		for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
			err = call(int(fd))
		}
		return !errors.Is(err, syscall.EAGAIN)
	})
	if waitErr != nil {
		return waitErr
	}
	return err
}

// hear waits for the next report.
func (l *line) hear() (r report, err error) {
	err = l.in.Decode(&r)
	return r, err
}

func (l *line) tell(r report) { _ = l.out.Encode(r) } // an error: the other process has ended
