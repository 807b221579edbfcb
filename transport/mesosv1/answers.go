package mesosv1

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

const (
	// maxUnsent limits the bytes of answers that wait for their readers.
	maxUnsent = 256 << 20
	// answerPiece is how much of an answer a reader must take within Options.WriteTimeout.
	answerPiece = 64 << 10
)

// answerer limits the memory and the processor time that readers cost. The state of a large cluster takes a hundred megabytes while
// it is encoded, so such answers are made in turn. Sending needs no turn, so a slow reader delays nobody.
type answerer struct {
	// Short answers have their own turns, so that a user's question does not wait behind many copies of the whole state.
	long, short chan struct{}
	limit       int           // see maxUnsent
	timeout     time.Duration // for each piece

	mu     sync.Mutex
	unsent []*unsentAnswer // the one whose reader has taken nothing for the longest time comes first
	bytes  int             // of unsent
}

type unsentAnswer struct {
	control *http.ResponseController
	size    int
}

func newAnswerer(timeout time.Duration) *answerer {
	return &answerer{long: make(chan struct{}, 1), short: make(chan struct{}, 2), limit: maxUnsent, timeout: timeout}
}

// turnsFor returns the turns that the answer to a call needs, or nil if its size does not grow with the cluster.
func (a *answerer) turnsFor(call msg.OperatorCall) chan struct{} {
	switch c := call.(type) {
	case msg.GetState:
		if c.Only != nil && (c.Only.Name != "" || c.Only.Framework != "" || c.Only.Agent != "") {
			return a.short
		}
		return a.long
	case msg.GetTasks, msg.GetAgents, msg.GetExecutors, msg.SubscribeEvents:
		return a.long
	case msg.GetFrameworks, msg.GetWaiting, msg.GetRoles, msg.GetOperations, msg.GetMaintenanceStatus:
		return a.short
	}
	return nil
}

// turn waits until the answer to a call may be made. done ends the turn, and may be called again. The error is the context's.
func (a *answerer) turn(ctx context.Context, call msg.OperatorCall) (done func(), err error) {
	turns := a.turnsFor(call)
	if turns == nil {
		return func() {}, nil
	}
	select {
	case turns <- struct{}{}:
		return sync.OnceFunc(func() { <-turns }), nil
	case <-ctx.Done():
		return func() {}, context.Cause(ctx)
	}
}

// send ends the turn in which an answer was made, and writes the answer in pieces of a size. If the unsent answers exceed their limit,
// the readers that have taken nothing for the longest time lose their connection.
func (a *answerer) send(w http.ResponseWriter, answer []byte, size int, endTurn func()) error {
	u := &unsentAnswer{http.NewResponseController(w), cap(answer)}
	a.add(u)
	defer a.remove(u)
	endTurn()
	for piece := range slices.Chunk(answer, size) {
		a.progress(u)
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return nil
}

// sendDocument is like answerWith, for a document that was made in a turn.
func (a *answerer) sendDocument(w http.ResponseWriter, r *http.Request, content string, document []byte, err error, endTurn func()) {
	if err != nil {
		endTurn()
		answerWith(w, r, content, nil, err)
		return
	}
	_ = a.send(w, packDocument(w, r, content, document), answerPiece, endTurn) // an error: the client has left
}

func (a *answerer) add(u *unsentAnswer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	// A small answer fits into the buffers of its connection, so it is no reason to drop another.
	for u.size > answerPiece && len(a.unsent) > 0 && a.bytes+u.size > a.limit {
		slowest := a.unsent[0]
		a.unsent, a.bytes = slices.Delete(a.unsent, 0, 1), a.bytes-slowest.size
		_ = slowest.control.SetWriteDeadline(time.Unix(1, 0)) // a ResponseWriter that cannot has no slow client
	}
	a.unsent, a.bytes = append(a.unsent, u), a.bytes+u.size
}

// progress gives the reader of u time for one more piece, unless it was dropped.
func (a *answerer) progress(u *unsentAnswer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := slices.Index(a.unsent, u); i >= 0 {
		a.unsent = append(slices.Delete(a.unsent, i, i+1), u)
		_ = u.control.SetWriteDeadline(time.Now().Add(a.timeout))
	}
}

func (a *answerer) remove(u *unsentAnswer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := slices.Index(a.unsent, u); i >= 0 {
		a.unsent, a.bytes = slices.Delete(a.unsent, i, i+1), a.bytes-u.size
	}
}

// answerWith answers with a document, or with an error.
func answerWith(w http.ResponseWriter, r *http.Request, content string, document []byte, err error) {
	if err != nil {
		if !errors.As(err, new(*refusal)) {
			err = refuse(http.StatusInternalServerError, "%v", err)
		}
		answerError(w, err)
		return
	}
	writeDocument(w, r, content, document)
}
