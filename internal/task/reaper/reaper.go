// Package reaper runs a command and ends all its processes with it. On Linux this includes all descendants of the command, even daemons,
// which have left its session. On other systems it includes only the command's process group. If a set-user-ID program has made a process
// run as root, only root can end it.
//
// A command of Start ends when this program ends or crashes. A command of StartLasting goes on, and the next run of this program finds it
// with Adopt.
//
// Each command has a parent process, which may get another command afterwards. EndIdle ends those that wait for one.
//
// The package does not affect the rest of the program: it gets no orphans and no signals, and its other child processes are not touched.
package reaper

import (
	"errors"
	"os"
	"time"
)

// ErrMayHaveRun is wrapped by the only error of Start and StartLasting that does not prove that the command has not started.
var ErrMayHaveRun = errors.New("its parent process ended during the start")

// ErrNotFound is wrapped by an error of Start and StartLasting if a command with a WorkDir cannot enter it, or cannot run its program.
var ErrNotFound = errors.New("not found, or not executable")

var startDir, _ = os.Getwd()

// StartDir returns the working directory in which this program was started, or / if that cannot be entered any more. Another process of
// this program must start there, because its init functions may read files.
func StartDir() string {
	if _, err := os.Stat(startDir + "/."); err != nil || startDir == "" {
		return "/"
	}
	return startDir
}

// Command describes a command.
type Command struct {
	Program  string // searched in the PATH of Env if it has no slash
	DirFirst bool   // Program is searched in Dir before PATH
	Args     []string
	Env      []string
	Dir      string
	WorkDir  string // where it starts; it enters it as its own user. "": Dir
	Umask    string // in octal digits; "": that of this program
	User     *User  // nil: the user of this program
	Name     string // shown in lists of processes
	Group    string // directory of the Linux control group that it starts in; "": this program's group
	// Spared has the beginnings of the names of processes that get SIGKILL, but no SIGTERM before it. It works only on Linux.
	Spared []string
	// Signal, such as "USR1", is sent in place of SIGTERM, and only to the command's own program: its oldest process that is not Spared.
	// When the first process has ended, the others get SIGTERM. "": all get SIGTERM at once.
	Signal string
	// Terminal means that the input of StartWithInput is a terminal. It becomes the controlling terminal of the command.
	Terminal bool
	// MaxOutput limits the size of each of the files stdout and stderr in Dir, in bytes. The output must go to these files. A full file is
	// renamed to stdout.1 or stderr.1, which replaces the previous one. 0: no limit, and the output may go to other files.
	MaxOutput int64
	// Note is an absolute path, DIR/NAME. With it, the next run of this program finds the remaining processes of a command of Start under
	// NAME in Orphans(DIR). Several commands may have the same Note. "": none.
	Note string
}

// User is the user that a command runs as.
type User struct {
	UID, GID uint32
	Groups   []uint32
}

// Exit describes how a command ended. The zero value is a success.
type Exit struct {
	Status int    // -1: unknown, because the command's parent process was killed
	Signal string // such as "Killed"; "" if it ended by itself
}

// Lasting configures a command that outlives the program that started it.
type Lasting struct {
	// Dir is an empty directory, or one after Clear. The command's user should not be able to enter it. Keep it until Wait has returned how the command ended.
	Dir string
	// Patience is the time that the command goes on while no program watches it. Then it gets SIGTERM, and after Grace SIGKILL.
	Patience, Grace time.Duration
	// Limit is how long the command may run. Then it gets SIGKILL, unless it was asked to end. 0: no limit. With a LimitGrace it gets
	// SIGTERM first, and SIGKILL that much later.
	Limit, LimitGrace time.Duration
}

// Cut says why a lasting command was ended without an order. The values are stored.
type Cut string

// The reasons; "" means none.
const (
	AtLimit   Cut = "limit"     // Lasting.Limit has passed
	Unwatched Cut = "unwatched" // Lasting.Patience has passed
)
