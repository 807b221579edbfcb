package wire

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// generic is a message as protobuf's own library reads it, in the form of parsed JSON.
func generic(m protoreflect.Message) map[string]any {
	object := map[string]any{}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		var x any
		switch {
		case f.IsMap():
			entries := map[string]any{}
			v.Map().Range(func(k protoreflect.MapKey, v protoreflect.Value) bool {
				entries[k.String()] = genericValue(f.MapValue(), v)
				return true
			})
			x = entries
		case f.IsList():
			var items []any
			for i := range v.List().Len() {
				items = append(items, genericValue(f, v.List().Get(i)))
			}
			x = items
		default:
			x = genericValue(f, v)
		}
		object[string(f.Name())] = x
		return true
	})
	return object
}

func genericValue(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch x := v.Interface().(type) {
	case protoreflect.Message:
		return generic(x)
	case protoreflect.EnumNumber:
		return string(f.Enum().Values().ByNumber(x).Name())
	case []byte:
		return base64.StdEncoding.EncodeToString(x)
	case float64:
		if math.IsInf(x, 1) {
			return "Infinity"
		}
		return x
	case int32:
		return float64(x)
	case int64:
		return float64(x)
	case uint32:
		return float64(x)
	case uint64:
		return float64(x)
	default:
		return x // string and bool
	}
}

// The protobuf of a message says the same as its JSON, and is protobuf to others: nothing that is required is missing, and there is
// no unknown field. What they write is read.
func TestProtobufIsTheSame(t *testing.T) {
	eachKind(t, func(t *rapid.T, w wire, k kind) {
		if w.content != Protobuf {
			return
		}
		how, m := rapid.SampledFrom(forms).Draw(t, "form"), sample(t, k, false)
		b, err := w.encode(how, m)
		require.NoError(t, err)
		asJSON := func(m msg.Message) (x map[string]any) {
			text, err := wire{JSON, w.api}.encode(how, m)
			require.NoError(t, err)
			require.NoError(t, json.Unmarshal(text, &x))
			return x
		}
		other := dynamicpb.NewMessage(TypeNamed(w.api))
		require.NoError(t, proto.Unmarshal(b, other))
		require.Equal(t, asJSON(m), generic(other))

		theirs, err := proto.Marshal(other)
		require.NoError(t, err)
		back, err := w.decode(theirs)
		require.NoError(t, err)
		require.Equal(t, asJSON(m), asJSON(back))
	})
}

// field is a field of a message in protobuf: its number, and a number or the text or fields within it.
func field(number protowire.Number, value any) string {
	if n, ok := value.(int); ok {
		return string(protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), uint64(n)))
	}
	return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), value.(string)))
}

// What is read leniently: each text is a call, and what is read of it as JSON has it.
func TestReadsProtobufLeniently(t *testing.T) {
	const revive, kill = 5, 6
	for _, c := range []struct{ rule, text, want string }{
		{"unknown fields, also groups", "\xa3\x06\x08\x01\xa4\x06" + field(2, revive) + field(99, "x"), `{"type":"REVIVE","revive":{}}`},
		{"a known field of another type", field(15, 1) + field(2, revive), `{"type":"REVIVE","revive":{}}`},
		{"the last of duplicates counts", field(2, kill) + field(2, revive), `{"type":"REVIVE","revive":{}}`},
		{"a list with something between", field(15, field(1, "a")+field(9, "x")+field(1, 7)+field(1, "b")) + field(2, revive), `{"type":"REVIVE","revive":{"roles":["a","b"]}}`},
		{"an operation that nobody knows", field(2, 3) + field(4, field(2, field(1, 99))), `{"type":"ACCEPT","accept":{"operations":[{}]}}`},
	} {
		t.Run(c.rule, func(t *testing.T) {
			got, err := DecodeCall(Protobuf, []byte(c.text))
			require.NoError(t, err)
			text, err := EncodeCall(JSON, got.Framework, got.Body)
			require.NoError(t, err)
			require.Equal(t, c.want, string(text))
		})
	}
}

func TestRefusesToReadProtobuf(t *testing.T) {
	const kill, acknowledge = 6, 8
	for text, want := range map[string]string{
		"":                                      `"type" is missing`,
		"\x10":                                  "it is not protobuf: unexpected EOF",
		`{"type":1}`:                            "it is not protobuf",
		field(2, 99):                            `"type" is missing`,
		field(2, kill):                          `"kill" is missing`,
		field(2, kill) + field(6, ""):           `kill: the field "task_id" is missing`,
		field(2, kill) + field(6, field(1, "")): `kill.task_id: the field "value" is missing`,
		field(2, kill) + field(6, field(1, field(1, "\xff"))):                                             "kill.task_id.value: it is not UTF-8",
		field(2, kill) + field(6, "\x0a"):                                                                 "kill: it is not protobuf",
		field(2, kill) + field(6, "") + field(6, ""):                                                      `the field "kill" is there twice`,
		field(2, acknowledge) + field(8, field(1, field(1, "a"))+field(2, field(1, "t"))+field(3, "abc")): "acknowledge.uuid: 3 bytes",
	} {
		_, err := DecodeCall(Protobuf, []byte(text))
		require.ErrorIs(t, err, ErrMalformed, "%q", text)
		require.ErrorContains(t, err, want, "%q", text)
	}
}

// Messages within messages have an end.
func TestDepthOfProtobuf(t *testing.T) {
	id := field(1, "c")
	for range maxDepth - 1 {
		id = field(1, "c") + field(2, id)
	}
	translate := func(id string) error {
		fields, err := split(nil, TypeNamed("ContainerStatus"), []byte(field(4, id)))
		require.NoError(t, err)
		_, err = fields[0].appendJSON(nil, 0)
		return err
	}
	require.NoError(t, translate(id))
	require.ErrorContains(t, translate(field(1, "c")+field(2, id)), "nested more than 100 levels deep")
}

// The numbers of a list may come one by one, and many in one field.
func TestPackedLists(t *testing.T) {
	for text, want := range map[string]string{
		field(4, 1) + field(4, 2):           "[1,2]",
		field(4, 1) + field(4, "\x02\x03"):  "[1,2,3]",
		field(4, "") + field(4, "\x80\x01"): "[null,128]",
		field(4, "\x01\x80"):                "",
	} {
		fields, err := split(nil, TypeNamed("HealthCheck.HTTPCheckInfo"), []byte(text))
		require.NoError(t, err)
		got, err := fields[0].appendJSON(nil, 0)
		require.Equal(t, want == "", err != nil, "%q: %v", text, err)
		require.Equal(t, want, string(got))
	}
}

func FuzzDecodeProtobuf(f *testing.F) {
	for _, m := range hot {
		b, err := wire{Protobuf, "scheduler.Call"}.encode(Form{}, m)
		require.NoError(f, err)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) { requireStable(t, Protobuf, b) })
}

// hot are the calls that a busy scheduler makes for each task.
var hot = []msg.Message{
	msg.Accept{Offers: []msg.OfferID{"8fe1f1c2-O17"}, Operations: []msg.Operation{msg.Launch(msg.TaskInfo{
		ID: "task-1", Name: "task", Agent: "8fe1f1c2-S3", Resources: resource.MustParse("cpus:1;mem:64"),
		Command: &msg.CommandInfo{Shell: true, Value: "sleep 60"}})}},
	msg.Acknowledge{Agent: "8fe1f1c2-S3", Task: "task-1", UUID: msg.UUID{1, 2, 3}},
}

func BenchmarkDecodeCall(b *testing.B) {
	for _, m := range hot {
		for _, content := range []string{JSON, Protobuf} {
			b.Run(fmt.Sprintf("%T/%s", m, content), func(b *testing.B) {
				w := wire{content, "scheduler.Call"}
				text, err := w.encode(Form{}, m)
				require.NoError(b, err)
				b.SetBytes(int64(len(text)))
				for b.Loop() {
					if _, err := w.decode(text); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
