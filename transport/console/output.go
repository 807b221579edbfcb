package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	// outputEnd is the number of bytes that are shown from the end of a task's output.
	outputEnd = 32 << 10
	// outputTimeout is the timeout for the agent's answer.
	outputTimeout = 10 * time.Second
)

// outputDoc is the end of a file of a task.
type outputDoc struct {
	Offset int64  `json:"offset"` // of the text in the file
	Size   int64  `json:"size"`   // of the file
	Text   string `json:"text"`
}

// output serves the end of a task's output. The master reads it through the agent's link, so the browser needs to reach only the master.
func (c *Console) output(w http.ResponseWriter, r *http.Request) {
	v := r.URL.Query()
	file := v.Get("file")
	if file != "stdout" && file != "stderr" {
		http.Error(w, "file: want stdout or stderr", http.StatusBadRequest)
		return
	}
	principal := mesosv1.Principal(r.Context())
	f, err := c.watch(principal)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer c.leave(f)
	k := taskKey{framework: offer.FrameworkID(v.Get("framework")), agent: offer.AgentID(v.Get("agent")), task: msg.TaskID(v.Get("task"))}
	t, node := f.find(k)
	if t == nil {
		http.Error(w, "This task is not known any more.", http.StatusNotFound)
		return
	}
	if err := c.mayRead(r.Context(), sandboxOf(t, principal)); err != nil {
		http.Error(w, "You may not read its output: "+err.Error(), http.StatusForbidden)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), outputTimeout)
	defer cancel()
	var d msg.FileData
	for _, name := range outputPaths(t, file) {
		if d, err = c.api.ReadFile(ctx, node, name, -1, outputEnd); err == nil || errors.Is(err, mesosv1.ErrNoAgent) {
			break
		}
	}
	answer(w, outputDoc{d.Offset, d.Size, string(d.Data)}, http.StatusBadGateway, err)
}

// sandboxOf returns the request of a principal to read the output of t.
func sandboxOf(t *master.TaskReport, principal string) master.Request {
	return master.Request{Action: master.AccessSandbox, Principal: principal, Framework: t.Framework, User: t.User}
}

// mayRead returns an error if the options refuse a request of sandboxOf.
func (c *Console) mayRead(ctx context.Context, r master.Request) error {
	if c.o.Authorize != nil {
		if err := c.o.Authorize(r); err != nil {
			return err
		}
	}
	if c.o.MayRead != nil {
		return c.o.MayRead(ctx, r.Principal, r.Framework)
	}
	return nil
}

// addPrivateParts adds commands and status messages to the rows of the tasks whose output the principal may read.
func (c *Console) addPrivateParts(ctx context.Context, principal string, rows []taskRow) {
	type question struct {
		request    master.Request
		asksMaster bool
	}

	allowed := map[question]bool{}
	for i, row := range rows {
		// An embedded master answers only about commands, and only while it remembers such a task. The error of a function needs no
		// answer: a viewer has it either from a read, which the master has filtered, or from the events, which the viewer may follow.
		q := question{request: sandboxOf(row.task, principal), asksMaster: c.embedded != nil && row.task.Command != ""}
		if _, asked := allowed[q]; !asked {
			masterAgrees := !q.asksMaster || c.embedded.showsCommand(ctx, principal, row.task)
			allowed[q] = masterAgrees && c.mayRead(ctx, q.request) == nil
		}

		if allowed[q] {
			rows[i].Command = row.task.Command
			rows[i].Message = row.task.Forwarded.Message
		}
	}
}

// find returns a task that the viewer may see, and the node of its agent.
func (f *feed) find(k taskKey) (*master.TaskReport, msg.Node) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.books == nil {
		return nil, ""
	}
	node := f.books.agents[k.agent].Node
	if t := cmp.Or(f.books.tasks[k], f.books.tasks[taskKey{k.framework, k.agent, k.task, true}]); t != nil {
		return t, node
	}
	for _, t := range f.books.ended {
		if keyOf(t) == k {
			return t, node
		}
	}
	return nil, ""
}

// outputPaths returns the possible paths of the output. A task of a group has its own directory in the sandbox of its executor.
func outputPaths(t *master.TaskReport, file string) []string {
	run := string(t.Forwarded.Container)
	if run == "" {
		run = "latest"
	}
	if t.Executor == "" {
		return []string{path.Join("/frameworks", string(t.Framework), "executors", string(t.ID), "runs", run, file)}
	}
	sandbox := path.Join("/frameworks", string(t.Framework), "executors", string(t.Executor), "runs", run)
	return []string{path.Join(sandbox, "tasks", string(t.ID), file), path.Join(sandbox, file)}
}
