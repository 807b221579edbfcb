// Package released_test holds what was released: its data opens whole in every later version. (.ci/api runs its programs.)
//
// testdata/format1 was written by the code of commit 4267960, from one run of a cluster: the registry and the tape of its
// master; the checkpoint and the tape of one of its agents, which was killed; the tapes of a scheduler and of an executor. The
// text file beside each lists what that code read from it. The names in it are strange, but were legal.
//
// testdata/f9617c6 and testdata/08cd624 were written by those commits. Each has the registry and the work directory of a real
// cluster that was killed, and tapes. In the work directory of 08cd624 the boot id is replaced by zeros, so that no machine takes
// the process ids in it for its own.
//
// testdata/6b9af8d/runs.tar.gz has the registry of a master of that commit with submitted runs, and that master's answers about them.
// testdata/runs2 has the records of runs with the fields that came after that commit, and answers. Its user, directory and day are made up.
// testdata/backup1 has a file of proffer backup.
//
// testdata/de34c78 was written by that commit, from a cluster that ran a gang and a service: the registry with the runs, a backup of
// it, the master's answers about the runs, and the checkpoint of one agent.
//
// testdata/8f45c7d was written by that commit: tapes; a registry with use, past shares and runs with retries, and the master's answers;
// an agent's notes of a process, with zeros for the boot id; and a folder of proffer init, without its keys and certificates.
//
// testdata/615db3b6 was written by that commit: tapes of a cluster with backfill and a gang; its registry, after one agent had become
// unreachable; and a folder of proffer init with the files of admins, again without keys and certificates.
//
// testdata/c36c3408 was written by that commit: tapes and a worker's checkpoint from two programs with batch.Do, in the folders service and
// lending; the registry of the first; and the registry of a master with a preempted run, with that master's answers.
//
// testdata/e7be5a74 was written by that commit, from programs with batch.Do: tapes; a registry with the mark for large jobs; and the
// checkpoint of a worker with two functions, whose framework has 300 roles.
//
// testdata/43c7a708 was written by that commit, from a program with package proffer: tapes; the directory of its server; that of a worker
// that was killed during a job; and that of a worker that finished a job, and stopped, after the server had stopped.
//
// testdata/fc389331, bc11ffe3, 3f4e9d6f, 6d8f5c36, 7d52d384, 82289688, 1db4822e, 6523217d, 600bbd2e and 2750338d have tapes that these
// commits wrote, from programs with package proffer.
// testdata/3f4e9d6f also has a registry and a checkpoint of an agent with half a GPU.
// testdata/7d52d384 also has the work directory of an agent that has stopped, with a volume, its marker and the marker's copy.
//
// testdata/316d0001 has tapes that this commit wrote, from a cluster in virtual time.
package released_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/offer/replay"
)

const samples = "testdata/format1"

// pair is one line of a text file.
type pair struct{ key, value string }

func listed(t *testing.T, name string) []pair { return pairsOf(t, filepath.Join(samples, name+".txt")) }

func pairsOf(t *testing.T, file string) (out []pair) {
	b, err := os.ReadFile(file)
	require.NoError(t, err)
	for line := range strings.Lines(string(b)) {
		key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		require.True(t, ok, line)
		out = append(out, pair{key, value})
	}
	require.NotEmpty(t, out)
	return out
}

// requireHolds checks that the JSON value now has all that was in the released one. It may have more.
func requireHolds(t *testing.T, released string, now []byte) {
	t.Helper()
	var a, b any
	require.NoError(t, json.Unmarshal([]byte(released), &a))
	require.NoError(t, json.Unmarshal(now, &b))
	require.True(t, holds(a, b), "released %s\nread as  %s", released, now)
}

func holds(released, now any) bool {
	switch r := released.(type) {
	case map[string]any:
		n, ok := now.(map[string]any)
		for k := range r {
			ok = ok && holds(r[k], n[k])
		}
		return ok
	case []any:
		n, ok := now.([]any)
		if ok = ok && len(n) == len(r); ok {
			for i := range r {
				ok = ok && holds(r[i], n[i])
			}
		}
		return ok
	}
	return reflect.DeepEqual(released, now)
}

func TestHoldsNoticesWhatIsMissing(t *testing.T) {
	for _, c := range []struct {
		released, now string
		want          bool
	}{
		{`{"a":[1,{"b":"x"}]}`, `{"a":[1,{"b":"x","c":2}],"d":3}`, true},
		{`{"a":[1,2]}`, `{"a":[1]}`, false},
		{`{"a":1,"b":false}`, `{"a":1}`, false},
		{`{"a":1}`, `[]`, false},
		{`{"a":"x"}`, `{"a":"y"}`, false},
	} {
		var a, b any
		require.NoError(t, json.Unmarshal([]byte(c.released), &a))
		require.NoError(t, json.Unmarshal([]byte(c.now), &b))
		require.Equal(t, c.want, holds(a, b), "%s %s", c.released, c.now)
	}
}

// copied returns a copy of a sample that stores may write to.
func copied(t *testing.T, name string) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samples, name))))
	return dir
}

// docs/failures.md §7: a registry of format 1 is read whole, and a master leads with it.
func TestRegistryOpens(t *testing.T) {
	s, err := filestore.Open(copied(t, "registry"))
	require.NoError(t, err)
	defer s.Close()
	var got []pair
	var contents registry.Contents
	at, err := s.Load(t.Context(), func(o registry.Op) error {
		got = append(got, pair{o.Key, string(o.Value)})
		r, err := registry.Read(o)
		require.NoError(t, err, o.Key)
		again, err := registry.Put(r)
		require.NoError(t, err, o.Key)
		require.Equal(t, o.Key, again.Key)
		requireHolds(t, string(o.Value), again.Value)
		return contents.Add(o)
	})
	require.NoError(t, err)
	require.NoError(t, contents.Check())
	require.Equal(t, listed(t, "registry"), append(got, pair{"revision", fmt.Sprint(at)}))

	m, err := master.New(master.Config{Node: "master", Entropy: [16]byte{1}, Allocator: offer.Config{Seed: 1, Region: "r"}})
	require.NoError(t, err)
	require.NoError(t, m.Step(offer.Time(1e12), registry.Load(context.Background(), s)))
	var rd master.Ready
	require.True(t, m.Ready(&rd))
	require.NoError(t, rd.Resign)
	require.Len(t, rd.Commits, 1)
	require.NoError(t, m.Step(offer.Time(1e12), rd.Commits[0].Answer(at+1, nil)))
	require.NoError(t, m.Check())
	now := m.Remembered()
	now.Master, now.Capabilities = contents.Master, contents.Capabilities // its own name, and what it never lists
	require.Equal(t, fmt.Sprintf("%+v", contents), fmt.Sprintf("%+v", now))
}

// docs/failures.md §6, §3: a checkpoint of format 1 is read whole, and its agent goes on with every task and executor.
func TestCheckpointOpens(t *testing.T) {
	s, err := dirstore.Open(copied(t, "checkpoint"))
	require.NoError(t, err)
	defer s.Close()
	var got []pair
	var in msg.Restored
	require.NoError(t, s.Load(t.Context(), func(key string, value []byte) error {
		got = append(got, pair{key, string(value)})
		in.Entries = append(in.Entries, msg.Entry{Key: key, Value: value})
		k, err := msg.UnmarshalKept(value)
		require.NoError(t, err, key)
		again, err := msg.MarshalKept(k)
		require.NoError(t, err, key)
		requireHolds(t, string(value), again)
		return nil
	}))
	require.Equal(t, listed(t, "checkpoint"), got)

	m, err := agent.New(*tape(t, "agent").Header().Agent)
	require.NoError(t, err)
	require.NoError(t, m.Step(offer.Time(1e12), in))
	var rd agent.Ready
	for m.Ready(&rd) {
		require.False(t, rd.Exit, "%v", rd.Err)
	}
	require.NoError(t, m.Check())
	state := map[string]bool{}
	m.Dump(func(key, _ string) { state[key] = true })
	for _, p := range got {
		kind, name, _ := strings.Cut(p.key, "/")
		if kind == "task" || kind == "executor" {
			require.True(t, state[kind+" "+name+" state"], "%s in %v", p.key, state)
		}
	}
}

// tape opens the tape of a machine.
func tape(t *testing.T, machine string) *replay.Reader {
	f, err := os.Open(filepath.Join(samples, machine+".tape"))
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	r, err := replay.NewReader(f)
	require.NoError(t, err)
	require.Equal(t, machine, r.Header().Machine())
	return r
}

// docs/design.md §7: a tape of format 1 is read whole: its configuration and every input. The machine takes them all. It may
// decide otherwise than the released one did; then the replay names the first step that differs, and the test only logs it.
func TestTapesOpen(t *testing.T) {
	for _, machine := range []string{"master", "agent", "scheduler", "executor"} {
		t.Run(machine, func(t *testing.T) {
			r := tape(t, machine)
			p, err := replay.NewPlayer(r, replay.Known{})
			require.NoError(t, err)
			want := listed(t, machine)
			var first *replay.Difference
			for {
				s, err := p.Next()
				if err == io.EOF {
					break
				}
				var d *replay.Difference
				if errors.As(err, &d) && first == nil {
					first = d
				}
				if d == nil {
					require.NoError(t, err)
				}
				require.LessOrEqual(t, int(s.N), len(want))
				input, err := msg.MarshalInput(s.Input)
				require.NoError(t, err)
				require.Equal(t, want[s.N-1].key, fmt.Sprint(int64(s.Now)), "step %d", s.N)
				requireHolds(t, want[s.N-1].value, input)
			}
			require.Equal(t, len(want), int(p.Step()))
			require.Empty(t, r.Note())
			require.NoError(t, p.Machine().Check())
			if first != nil {
				t.Logf("decides otherwise than the released version: %v", first)
			}
		})
	}
}
