// Package attach connects proffer run to the input and output of its command, for --pty and --stdin.
//
// The client invents a secret, and the task has only its digest. The agent holds the command back until a client shows that secret in a
// request to its port. The connection is then upgraded, and carries frames in both directions. A task has only one such connection.
//
// Output needs no flow control, because a client that does not read blocks the agent, and so the command. But the agent must always read:
// otherwise it would notice neither a new size of the window nor a lost client. So it confirms each piece of input when the command has
// taken it, and the client sends only a few pieces ahead.
package attach

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"sync"
	"time"
)

// Path is the route on an agent.
const Path = "/proffer/attach"

const (
	protocol     = "proffer-attach/1" // in the header Upgrade
	secretHeader = "Proffer-Secret"
)

// Task names the task of a command.
type Task struct{ Framework, ID string }

func digestOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// kind is the first byte of a frame. Two bytes with the length of its data follow. Frames of unknown kinds are ignored.
type kind byte

// From the client:
const (
	input      kind = 'i'
	endOfInput kind = 'z'
	resize     kind = 'w' // a size
)

// From the agent:
const (
	started     kind = 's' // the first frame: the command runs
	stdout      kind = 'o'
	stderr      kind = 'e'
	taken       kind = 't' // one frame of input
	endOfOutput kind = 'x' // the last frame
)

// From both sides, after started:
const heartbeat kind = 'h'

// heartbeatInterval is well below the time after which proxies close an idle connection. For nginx that is a minute.
const heartbeatInterval = 15 * time.Second

const (
	headerSize = 3
	maxData    = 1<<16 - 1
	window     = 32 // frames of input that the agent has not confirmed
)

var errProtocol = errors.New("the other side breaks the protocol")

// size is the size of a terminal, in characters.
type size struct{ rows, columns uint16 }

func (s size) bytes() []byte {
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(nil, s.rows), s.columns)
}

func sizeOf(data []byte) (size, error) {
	if len(data) != 4 {
		return size{}, errProtocol
	}
	return size{binary.BigEndian.Uint16(data), binary.BigEndian.Uint16(data[2:])}, nil
}

// conn carries frames. Any goroutine may send; only one may receive.
type conn struct {
	io.WriteCloser
	in   *bufio.Reader
	data []byte // of the last frame that was received

	mu  sync.Mutex
	out []byte
}

func newConn(w io.WriteCloser, r io.Reader) *conn {
	return &conn{WriteCloser: w, in: bufio.NewReader(r), data: make([]byte, maxData)}
}

func (c *conn) send(k kind, data []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out = append(binary.BigEndian.AppendUint16(append(c.out[:0], byte(k)), uint16(len(data))), data...)
	_, err := c.Write(c.out)
	return err
}

// keepAlive sends heartbeats until done is closed.
func (c *conn) keepAlive(done <-chan struct{}) {
	for tick := time.Tick(heartbeatInterval); ; {
		select {
		case <-tick:
			_ = c.send(heartbeat, nil) // an error: the receiving goroutine notices it
		case <-done:
			return
		}
	}
}

// receive returns the next frame. Its data is valid until the next call.
func (c *conn) receive() (kind, []byte, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(c.in, header[:]); err != nil {
		return 0, nil, err
	}
	data := c.data[:binary.BigEndian.Uint16(header[1:])]
	_, err := io.ReadFull(c.in, data)
	return kind(header[0]), data, err
}
