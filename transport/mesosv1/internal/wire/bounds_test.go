package wire

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// listsOf returns the path to each list or map in the message t. Each field of the schema ends one path at most.
func listsOf(t protoreflect.MessageDescriptor, path []protoreflect.FieldDescriptor, seen map[protoreflect.FullName]bool) (paths [][]protoreflect.FieldDescriptor) {
	for i := range t.Fields().Len() {
		f := t.Fields().Get(i)
		if seen[f.FullName()] {
			continue
		}
		seen[f.FullName()] = true
		here := append(slices.Clone(path), f)
		if f.Cardinality() == protoreflect.Repeated {
			paths = append(paths, here)
		}
		if f.Message() != nil {
			paths = append(paths, listsOf(f.Message(), here, seen)...)
		}
	}
	return paths
}

// flood returns a message in each encoding that has n empty items at the end of path.
func flood(path []protoreflect.FieldDescriptor, n int) map[string][]byte {
	last := path[len(path)-1]
	text := "[" + strings.Repeat("{},", n-1) + "{}]"
	binary := bytes.Repeat(append(protowire.AppendTag(nil, last.Number(), wireType(last)), 0), n)
	for i, f := range slices.Backward(path) {
		text = fmt.Sprintf("{%q:%s}", f.Name(), text)
		if i < len(path)-1 {
			binary = protowire.AppendBytes(protowire.AppendTag(nil, f.Number(), protowire.BytesType), binary)
		}
	}
	return map[string][]byte{JSON: []byte(text), Protobuf: binary}
}

// docs/http.md §5: whichever list of a call is too long, the call is refused before its items take memory.
func TestEveryLongListIsRefused(t *testing.T) {
	random := long.Rand(t)
	for name, decode := range map[string]func(content string, b []byte) error{
		"scheduler.Call": func(content string, b []byte) error { _, err := DecodeCall(content, b); return err },
		"executor.Call":  func(content string, b []byte) error { _, err := DecodeExecutorCall(content, b); return err },
		"master.Call":    func(content string, b []byte) error { _, err := DecodeOperatorCall(content, b); return err },
	} {
		paths := listsOf(TypeNamed(name), nil, map[protoreflect.FullName]bool{})
		require.Greater(t, len(paths), 10)
		random.Shuffle(len(paths), func(i, j int) { paths[i], paths[j] = paths[j], paths[i] })
		for _, path := range long.OrFirst(t, 1, paths) {
			for content, body := range flood(path, MaxValues+1) {
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				err := decode(content, body)
				runtime.ReadMemStats(&after)
				require.ErrorIs(t, err, ErrTooMany, "%s in %s", path[len(path)-1].FullName(), content)
				require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(1<<20))
			}
		}
	}
}

// The bounds leave room for as many tasks as a master takes in one call.
func TestTheLargestAcceptIsRead(t *testing.T) {
	long.Only(t, "encodes 10,000 tasks")
	task := msg.TaskInfo{ID: "t", Name: "t", Agent: "a", Resources: resource.MustParse("cpus:1;mem:1;disk:1;ports:[1-2]"),
		Command: &msg.CommandInfo{Value: "a,b,[{", Env: slices.Repeat([]msg.EnvVar{{Name: "A", Value: `"`}}, 10)}}
	for _, content := range []string{JSON, Protobuf} {
		body, err := EncodeCall(content, "f", msg.Accept{Operations: []msg.Operation{msg.Launch(slices.Repeat([]msg.TaskInfo{task}, 10_000)...)}})
		require.NoError(t, err)
		call, err := DecodeCall(content, body)
		require.NoError(t, err)
		require.Len(t, call.Body.(msg.Accept).Operations[0].Do.(msg.LaunchTasks).Tasks, 10_000)
	}
}

func TestDepthOfJSON(t *testing.T) {
	nested := func(n int) error {
		_, err := DecodeCall(JSON, []byte(`{"type":"REVIVE","text":"\"`+strings.Repeat("[", 500)+`","x":`+strings.Repeat("[", n)+strings.Repeat("]", n)+"}"))
		return err
	}
	require.NoError(t, nested(maxDepth-1))
	require.ErrorContains(t, nested(maxDepth), "nested more than 100 levels deep")
}
