package replay

import (
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// A master stores a mark while a large job waits. An older tape has no answer to these commits, so the master would resign, and ignore
// the rest of the tape. This file answers them.

const markKey = "machines//%large-job@waits"

// lastCommit describes the latest commit of a master.
type lastCommit struct {
	answer     msg.Committed
	isOpenMark bool // it changes only the mark, and has no answer yet
	shifted    bool // the tape numbers its commits differently
}

func (c *lastCommit) note(rd *master.Ready) {
	for _, commit := range rd.Commits {
		c.answer = msg.Committed{Seq: commit.Seq, Revision: uint64(commit.At) + 1}
		c.isOpenMark = len(commit.Ops) == 2 && commit.Ops[1].Key == markKey // the first is the master's own record
	}
}

// adapt makes a recorded answer fit the latest commit.
func (c *lastCommit) adapt(in msg.Input) msg.Input {
	recorded, isAnswer := in.(msg.Committed)
	if !isAnswer || !c.shifted {
		return in
	}

	answer := c.answer
	answer.Err = recorded.Err
	return answer
}

// answerMark is called after a step of an older tape has differed.
func (m *Machine) answerMark(s Step) error {
	if !m.commit.isOpenMark {
		return nil
	}

	m.commit.isOpenMark = false
	m.commit.shifted = true
	s.Input = m.commit.answer
	_, err := m.step(s)
	return err
}
