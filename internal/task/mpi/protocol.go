//go:build unix

package mpi

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// One connection carries one order:
//
//	member  a fresh challenge
//	caller  a header, signed; it has the digest of the line
//	member  the answer accepted, signed
//	caller  the line
//	member  the exit status of the line, signed
//
// A signature covers the challenge, the member's rank and the header. So it is useless on any other connection. A stranger can make a
// member read only one header. The caller may safely try again until it has sent the line.

// launch is what the members of one launch share.
type launch struct {
	Secret string
	Peers  []string // host:port, by rank
}

type order uint8

const (
	runLine order = iota + 1
	end
	runWithVariables // the line is followed by variables, each after a zero byte
	passSignal       // for member 0. The connection stays open until it ends
)

// knowsVariables is the value of the answer accepted. Without it, a member of commit 2750338d would send no variables.
const knowsVariables = 1

type header struct {
	Order  order
	Length uint32 // of the line
	Digest [sha256.Size]byte
	Nonce  [16]byte // makes the answers fresh
}

// step tells the signed messages of a connection apart.
type step uint8

const (
	asked step = iota + 1
	accepted
	exited
)

const (
	maxLine       = 100_000          // Linux takes an argument of up to 128 KiB
	maxText       = 8 << 20          // of a line with its variables
	handshakeTime = 10 * time.Second // from the connection until the header is accepted
	startTime     = 2 * time.Minute  // how much later than member 0 another member may start
)

var errSignature = errors.New("the signature is wrong; another program seems to use that port")

// session is one side of a connection.
type session struct {
	net.Conn
	secret    string
	rank      int // of the member
	challenge [32]byte
	header    header
}

// sign returns a value with its signature.
func (s *session) sign(st step, value byte) []byte {
	mac := hmac.New(sha256.New, []byte(s.secret))
	for _, part := range []any{s.challenge, uint32(s.rank), s.header, st, value} {
		_ = binary.Write(mac, binary.BigEndian, part) // a hash takes all writes
	}
	return mac.Sum([]byte{value})
}

func (s *session) send(st step, value byte) error {
	_, err := s.Write(s.sign(st, value))
	return err
}

func (s *session) receive(st step) (value byte, err error) {
	got := make([]byte, 1+sha256.Size)
	if _, err := io.ReadFull(s, got); err != nil {
		return 0, err
	}
	if !hmac.Equal(got, s.sign(st, got[0])) {
		return 0, errSignature
	}
	return got[0], nil
}

// ask is the caller's side of the handshake.
func (s *session) ask(o order, line string) error {
	s.header = header{Order: o, Length: uint32(len(line)), Digest: sha256.Sum256([]byte(line))}
	rand.Read(s.header.Nonce[:])
	if _, err := io.ReadFull(s, s.challenge[:]); err != nil {
		return err
	}
	if err := errors.Join(binary.Write(s, binary.BigEndian, s.header), s.send(asked, 0)); err != nil {
		return err
	}
	var err error
	_, err = s.receive(accepted)
	return err
}

// verify is the member's side of the handshake, up to its answer.
func (s *session) verify() error {
	rand.Read(s.challenge[:])
	if _, err := s.Write(s.challenge[:]); err != nil {
		return err
	}
	if err := binary.Read(s, binary.BigEndian, &s.header); err != nil {
		return err
	}
	_, err := s.receive(asked)
	return err
}

func (s *session) readLine() (string, error) {
	line := make([]byte, min(s.header.Length, maxText))
	if _, err := io.ReadFull(s, line); err != nil {
		return "", err
	}
	if sha256.Sum256(line) != s.header.Digest {
		return "", errSignature
	}
	return string(line), nil
}

// call returns a connection on which a member has accepted an order. It waits for a member that has not started yet.
func (l launch) call(ctx context.Context, rank int, o order, line string) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second/2) {
		c, err := (&net.Dialer{Timeout: handshakeTime}).DialContext(ctx, "tcp", l.Peers[rank])
		if err == nil {
			s := &session{Conn: c, secret: l.Secret, rank: rank}
			_ = c.SetDeadline(time.Now().Add(handshakeTime))
			if err = s.ask(o, line); err == nil {
				return s, c.SetDeadline(time.Time{})
			}
			c.Close()
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("cannot reach member %d at %s; agents must be able to reach each other's ports: %w", rank, l.Peers[rank], err)
		case <-time.After(pause):
		}
	}
}

// run lets a member run a line, and returns its exit status. variables are those of mpiexec; see rankVariables.
func (l launch) run(ctx context.Context, rank int, line string, variables ...string) (int, error) {
	if len(line) > maxLine {
		return 0, fmt.Errorf("the command line has %d bytes, but at most %d are allowed", len(line), maxLine)
	}
	o, text := runLine, strings.Join(append([]string{line}, variables...), "\x00")
	if len(variables) > 0 {
		o = runWithVariables
	}
	s, err := l.call(ctx, rank, o, text)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { s.Close() })()
	_, _ = io.WriteString(s, text) // after an error, receive fails too
	status, err := s.receive(exited)
	if err != nil {
		return 0, fmt.Errorf("lost member %d at %s: %w", rank, l.Peers[rank], err)
	}
	return int(status), nil
}
