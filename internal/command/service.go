package command

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/transport/daemon"
)

// serve waits for the end of a daemon, and ends it when c.Ctx ends. Only an interrupt ends its tasks, too. err is that of its start.
func serve(c *cli.Call, d *daemon.Daemon, err error) error {
	switch {
	case err != nil && c.Ctx.Err() != nil:
		return nil
	case err != nil:
		return inFlags(err)
	}
	defer context.AfterFunc(c.Ctx, func() {
		if errors.Is(context.Cause(c.Ctx), cli.ErrInterrupted) {
			_ = d.Stop(c.AtOnce) // Wait returns the error
		}
		_ = d.Leave(c.AtOnce)
	})()
	return inFlags(d.Wait())
}

// printStatus prints the addresses of a daemon that is ready.
func printStatus(c *cli.Call, s daemon.Status) {
	if s.URL != "" {
		fmt.Fprintf(c.Stdout, "master %s\n", s.URL)
	}
	for _, a := range s.Agents {
		fmt.Fprintf(c.Stdout, "agent %s %s\n", a.ID, a.URL)
	}
}

// ready tells systemd that the service has started, and its status. The unit needs Type=notify. Without systemd it does nothing.
func ready(log *slog.Logger, status daemon.State) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	c, err := net.Dial("unixgram", socket)
	if err == nil {
		_, err = c.Write([]byte("READY=1\nSTATUS=" + string(status)))
		c.Close()
	}
	if err != nil {
		log.Error("cannot tell systemd that this service is ready; systemd may end it", "cause", err)
	}
}

// passHangups prevents SIGHUP from ending a service. The signal comes from a closed terminal, or from users who want a service to read its
// files again. This program reads changed files by itself.
func passHangups() {
	if terminal, err := os.Open("/dev/tty"); err == nil {
		terminal.Close()
		return
	}
	signal.Reset(syscall.SIGHUP)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // caught, not ignored: tasks would inherit an ignored signal
}
