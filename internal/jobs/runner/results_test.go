package runner

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// docs/failures.md §2: the ends of commands, in words of their messages.
func TestExitStatus(t *testing.T) {
	for _, c := range []struct {
		state   msg.TaskState
		message string
		status  int
	}{
		{msg.TaskFinished, "Command exited with status 0", 0},
		{msg.TaskFinished, "", 0},
		{msg.TaskFailed, "Command exited with status 255", 255},
		{msg.TaskFailed, "Command exited with status 0; its health check failed", 1},
		{msg.TaskKilled, "Command terminated with signal Terminated", 143},
		{msg.TaskKilled, "Command exited with status 0", 0},
		{msg.TaskFailed, "Command terminated with signal Segmentation fault", 139},
		{msg.TaskFailed, "Command terminated with signal Killed; it ran longer than its maximum of 1m0s", 137},
		{msg.TaskKilled, "killed before its command was started", exitInterrupted},
		{msg.TaskLost, "the agent is gone", 1},
	} {
		require.Equal(t, c.status, exitStatus(msg.TaskStatus{State: c.state, Message: c.message}), c.message)
	}
}

// A command that was killed never counts as a success, and the user learns who or what has killed it.
func TestCausesOfAnEnd(t *testing.T) {
	for want, last := range map[string]msg.TaskStatus{
		"--time 1m0s":           {State: msg.TaskFailed, Reason: msg.ReasonMaxCompletionTimeReached},
		"--mem 64":              {State: msg.TaskFailed, Reason: msg.ReasonContainerLimitationMemory, Limitation: resource.MustParse("mem:96").Quantities()},
		"an operator drains h1": {State: msg.TaskKilled, Reason: msg.ReasonAgentDraining},
		"has removed h1":        {State: msg.TaskGoneByOperator},
		"has stopped the agent": {State: msg.TaskKilled},
		"h1 does not answer":    {State: msg.TaskUnreachable},
		"not started again":     {State: msg.TaskGone},
	} {
		s := &session{Scheduler: &Scheduler{}, console: &console{}, cfg: Config{Spec: Spec{Command: []string{"true"}, Time: time.Minute, Needs: resource.MustParse("mem:64")}}}
		last.Message = "Command exited with status 0" // it has caught the signal
		s.record(&Command{On: msg.Offer{Hostname: "h1"}, Status: last}, &following{})
		require.NotZero(t, s.verdict(), want)
		require.Contains(t, s.console.last[0], want)
	}
}

// However the output of many commands is cut into pieces, their lines stay whole and in order, also beside the line of progress.
func TestLinesStayWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var terminal bytes.Buffer
		c := newConsole(Config{Spec: Spec{Many: &List{}}, Stdout: &terminal, Stderr: &terminal, Terminal: true})
		var commands sync.WaitGroup
		want := map[string][]string{}
		for i := range 8 {
			random, name := rand.New(rand.NewPCG(uint64(i), 0)), fmt.Sprint(i)
			for n := range 30 {
				want[name] = append(want[name], fmt.Sprint(name, " ", n, " ", strings.Repeat("x", random.IntN(50))))
			}
			text, w := strings.Join(want[name], "\n"), c.writer(i%2)
			commands.Go(func() {
				for len(text) > 0 {
					n, _ := w.Write([]byte(text[:min(len(text), 1+random.IntN(80))]))
					text = text[n:]
					c.setProgress(fmt.Sprint("progress ", len(text)))
					time.Sleep(time.Duration(random.IntN(3)) * progressRate)
				}
				_ = w.finish()
			})
		}
		commands.Wait()
		c.conclude("done\x1b[2J")
		c.close(t.Context())
		require.Contains(t, terminal.String(), eraseLine+"progress")
		got := map[string][]string{}
		for line := range strings.Lines(terminal.String()) {
			parts := strings.Split(strings.TrimSuffix(line, "\n"), eraseLine)
			visible := parts[len(parts)-1]
			got[visible[:1]] = append(got[visible[:1]], visible)
		}
		want["p"] = []string{`proffer run: done\x1b[2J`}
		require.Equal(t, want, got)
	})
}

// The summary's form of indexes is that of --array.
func TestArrays(t *testing.T) {
	for text, want := range map[string]string{"3,7,10-20": "3,7,10-20", " 7, 0-2 ,4,8": "0-2,4,7-8", "5": "5", "1-9,2-3,10": "1-10", "1-4,3-6,9,9": "1-6,9"} {
		l, err := ParseArray(text)
		require.NoError(t, err)
		var positions []int
		for position := range l.Count {
			positions = append(positions, position)
			back, exists := l.Position(l.Index(position))
			require.True(t, exists && back == position)
		}
		require.Equal(t, want, l.Format(positions))
		_, exists := l.Position(21)
		require.False(t, exists)
	}
	for _, text := range []string{"", "1,", "3-1", "1-", "-1", "1 2", "0-1000000", "1-600000,700000-1200000"} {
		_, err := ParseArray(text)
		require.Error(t, err, text)
	}
}

func TestReadList(t *testing.T) {
	for name, file := range map[string]string{
		"plain":       "a b\n é\n$(c)\n",
		"no last end": "a b\n é\n$(c)",
		"Windows":     "\ufeffa b\r\n\r\n é\r\n \t\r\n$(c)\r\n\x1a",
		"old Mac":     "a b\r é\r$(c)\r",
		"joined":      "\ufeffa b\n\ufeff é\n$(c)\n\n",
		"UTF-16":      "\xff\xfea\x00 \x00b\x00\n\x00 \x00\xe9\x00\n\x00$\x00(\x00c\x00)\x00",
	} {
		l, err := ReadList(strings.NewReader(file))
		require.NoError(t, err, name)
		require.Equal(t, &List{First: 1, Count: 3, Items: []string{"a b", " é", "$(c)"}}, l, name)
	}
	for file, want := range map[string]string{
		"\n \n":                             "empty",
		"first\nsecond\x00third\x00":        "line 2 has a zero byte",
		"a\ncaf\xe9\n":                      "UTF-8",
		strings.Repeat("x", maxItemBytes+1): "line 1 has",
	} {
		_, err := ReadList(strings.NewReader(file))
		require.ErrorContains(t, err, want)
	}
}
