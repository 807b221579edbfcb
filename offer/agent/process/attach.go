package process

import (
	"fmt"
	"net/http"
	"os"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/attach"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/agent"
)

// ServeAttach connects proffer run to the input and output of its command, for --pty and --stdin. Package daemon calls it. principal is
// the user who has logged in, or "" if the agent has no credentials. The request also needs the secret of the launch.
func (l *Launcher) ServeAttach(w http.ResponseWriter, r *http.Request, principal string) {
	l.attachments.Serve(w, r, principal)
}

// isAttached reports whether the command of s has a client. Its input and output pass through this program, so it cannot outlive it.
func isAttached(s agent.Start) bool {
	_, setup := taskmeta.Unwrap(s.Task)
	return setup.Attach != ""
}

// attached is a command whose input and output belong to a client.
type attached struct {
	brief
	client *attach.Session
}

func (a attached) Wait() (reaper.Exit, error) {
	defer a.client.Ended()
	return a.brief.Wait()
}

// beginAttached waits for the client of a command, and then starts the command.
func (x *executor) beginAttached(t *task, c reaper.Command) (process, error) {
	f := x.start.Framework
	client, err := x.l.attachments.Await(t.ctx, attach.Task{Framework: string(f.ID), ID: string(t.info.ID)}, t.setup.Attach, f.Principal)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCommand, err)
	}
	var p *reaper.Process
	err = x.l.withOutput(t.ctx, c, func(c reaper.Command, _, _ *os.File) error { // the files stay empty
		c.MaxOutput, c.Terminal = 0, client.HasTerminal()
		return client.Start(migWarning(c), func(files [3]*os.File, writer *os.File) (_ attach.Command, err error) {
			for _, f := range files { // an error: some systems have no modes and owners for pipes
				_ = f.Chmod(0o600)         // a group may write to a new terminal
				if u := c.User; u != nil { // the command may open them again, for example as /dev/stdin
					_ = f.Chown(int(u.UID), int(u.GID))
				}
			}
			p, err = reaper.StartWithInput(c, files[0], writer, files[1], files[2])
			return p, err
		})
	})
	if err != nil {
		client.Close()
		return nil, fmt.Errorf("%w: %w", ErrCommand, err)
	}
	return attached{brief{p}, client}, nil
}
