package runs

import (
	"context"
	"net/http"
	"net/url"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// OutputHandler serves the output of commands to the web page, and passes other requests to next. It reads through the links of api, so
// that a browser needs to reach only the master.
func (h *Host) OutputHandler(api *mesosv1.Server, next http.Handler) http.Handler {
	route := func(s *Service, q request) (any, error) {
		found, err := s.findOutput(q.principal, q.id, q.index, q.rank)
		found.api = api
		return found, err
	}

	const pattern = "GET " + Path + "/{id}/output"
	mux := http.NewServeMux()
	mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { h.serve(w, r, route) })

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, matched := mux.Handler(r); matched == pattern {
			mux.ServeHTTP(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// commandOutput says where the output of a command is. The store knows that for longer than the master knows the task.
type commandOutput struct {
	framework offer.FrameworkID
	command   Command // or one of its members
	api       *mesosv1.Server
}

// findOutput fails if the principal may not read the output. index is nil for a run of one command.
func (s *Service) findOutput(principal, id string, index *int, rank int) (commandOutput, error) {
	p, err := s.page(principal, id, index, 0, false)
	if err != nil {
		return commandOutput{}, err
	}
	if len(p.Commands) == 0 || p.Commands[0].Task == "" {
		return commandOutput{}, refuse(http.StatusConflict, "The command has not started.")
	}

	c := p.Commands[0]
	if rank < len(c.Members) {
		c = c.Members[rank]
	}
	return commandOutput{framework: p.Framework, command: c}, nil
}

func (h *Host) readOutput(ctx context.Context, out commandOutput, query url.Values) (admin.Output, error) {
	var agents []master.AgentReport
	if err := h.Master.Do(ctx, func(m *master.Machine) { agents = m.Agents() }); err != nil {
		return admin.Output{}, errNotReady
	}

	var node msg.Node
	for _, a := range agents {
		if a.Info.ID == out.command.Agent {
			node = a.Node
			break
		}
		if out.command.IsAddressOf(a.Info) {
			node = a.Node
		}
	}

	read := func(ctx context.Context, file string, offset, length int64) (msg.FileData, error) {
		isEmpty := file == "stdout" && out.command.NoStdout || file == "stderr" && out.command.NoStderr
		if isEmpty {
			return msg.FileData{}, nil
		}
		return out.api.ReadFile(ctx, node, runner.OutputPath(out.framework, out.command.Task, file), offset, length)
	}
	return admin.OutputReader(read).Read(ctx, query)
}

// IsAddressOf reports whether an agent is at the address of p. With another id it is the successor, and has the files of p's agent.
func (p Place) IsAddressOf(a msg.AgentInfo) bool {
	sameIP := a.IP == p.IP && p.IP != ""
	sameHost := a.Hostname == p.Host && (a.IP == "" || p.IP == "")
	return a.Port == p.Port && (sameIP || sameHost)
}
