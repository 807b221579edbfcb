package stricttest

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	gogo "github.com/gogo/protobuf/proto"
	_ "github.com/mesos/mesos-go/api/v1/lib/agent" // these register their descriptors
	_ "github.com/mesos/mesos-go/api/v1/lib/executor"
	_ "github.com/mesos/mesos-go/api/v1/lib/master"
	_ "github.com/mesos/mesos-go/api/v1/lib/scheduler"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// firstAddition is the lowest number of the fields and message types that only Proffer has.
const firstAddition = 1000

var encodings = []string{wire.JSON, wire.Protobuf}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// mesosFiles has the .proto files of Mesos.
var mesosFiles = sync.OnceValue(func() *protoregistry.Files {
	common := fileOfMesosGo("mesos.proto")
	master := fileOfMesosGo("master/master.proto")
	addNewerFields(common, master)

	duration := protodesc.ToFileDescriptorProto(durationpb.File_google_protobuf_duration_proto)
	files := []*descriptorpb.FileDescriptorProto{common, master, duration}
	for _, name := range []string{"agent", "allocator", "executor", "maintenance", "quota", "scheduler"} {
		files = append(files, fileOfMesosGo(path.Join(name, name+".proto")))
	}

	return must(protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: files}))
})

func fileOfMesosGo(name string) *descriptorpb.FileDescriptorProto {
	packed := must(gzip.NewReader(bytes.NewReader(gogo.FileDescriptor(name))))
	file := new(descriptorpb.FileDescriptorProto)
	if err := proto.Unmarshal(must(io.ReadAll(packed)), file); err != nil {
		panic(err)
	}

	// gogo.proto has only options for generated code.
	file.Dependency = slices.DeleteFunc(file.Dependency, func(name string) bool { return path.Base(name) == "gogo.proto" })
	for i, name := range file.Dependency {
		file.Dependency[i] = strings.TrimPrefix(name, "github.com/mesos/mesos-go/api/v1/lib/")
	}

	return file
}

// addNewerFields adds two fields that Mesos has (commit c1b42f79), but that are newer than mesos-go. Only frameworks that use these
// features cause them. Their descriptions are ours, without our additions.
func addNewerFields(common, master *descriptorpb.FileDescriptorProto) {
	for _, name := range []string{"OfferConstraints", "AttributeConstraint"} {
		message := protodesc.ToDescriptorProto(wire.TypeNamed(name))
		asInMesos(message)
		common.MessageType = append(common.MessageType, message)
	}

	const row = "Response.GetFrameworks.Framework"
	addField(master, row, wire.TypeNamed("master."+row).Fields().ByName("offer_constraints"))
	addField(common, "Task", wire.TypeNamed("Task").Fields().ByName("limits"))
}

func addField(file *descriptorpb.FileDescriptorProto, messageName string, field protoreflect.FieldDescriptor) {
	message := &descriptorpb.DescriptorProto{NestedType: file.MessageType}
	for name := range strings.SplitSeq(messageName, ".") {
		i := slices.IndexFunc(message.NestedType, func(m *descriptorpb.DescriptorProto) bool { return m.GetName() == name })
		message = message.NestedType[i]
	}

	message.Field = append(message.Field, protodesc.ToFieldDescriptorProto(field))
	if field.IsMap() {
		message.NestedType = append(message.NestedType, protodesc.ToDescriptorProto(field.Message()))
	}

	asInMesos(message)
}

// asInMesos removes our additions from a message, and names its types as mesos-go does.
func asInMesos(message *descriptorpb.DescriptorProto) {
	message.Field = slices.DeleteFunc(message.Field, func(f *descriptorpb.FieldDescriptorProto) bool { return f.GetNumber() >= firstAddition })
	for _, field := range message.Field {
		if field.TypeName != nil {
			*field.TypeName = strings.Replace(*field.TypeName, ".v1.", ".", 1)
		}
	}

	for _, nested := range message.NestedType {
		asInMesos(nested)
	}
}

func mesosType(name string) protoreflect.MessageDescriptor {
	return must(mesosFiles().FindDescriptorByName(protoreflect.FullName("mesos." + name))).(protoreflect.MessageDescriptor)
}

// readStrictly reads a message, such as a "scheduler.Event". It refuses unknown fields and values, and missing required fields.
func readStrictly(name, encoding string, data []byte) (*dynamicpb.Message, error) {
	message := dynamicpb.NewMessage(mesosType(name))
	if encoding == wire.JSON {
		return message, protojson.Unmarshal(data, message)
	}

	return message, errors.Join(proto.Unmarshal(data, message), protorange.Range(message, refuseUnknown))
}

// refuseUnknown finds what the decoder of protobuf has only put aside.
func refuseUnknown(at protopath.Values) error {
	last := at.Index(-1)
	if last.Step.Kind() == protopath.UnknownAccessStep {
		return fmt.Errorf("%v: unknown field %x", at.Path, last.Value.Bytes())
	}

	number, isEnum := last.Value.Interface().(protoreflect.EnumNumber)
	if !isEnum {
		return nil
	}

	field := last.Step.FieldDescriptor()
	if field == nil { // an item of a list
		field = at.Index(-2).Step.FieldDescriptor()
	}
	if field.Enum().Values().ByNumber(number) == nil {
		return fmt.Errorf("%v: unknown value %d", at.Path, number)
	}

	return nil
}

// typesOf lists the values that the field "type" of a message has in our schema, without our additions.
func typesOf(name string) (types []string) {
	values := wire.TypeNamed(name).Fields().ByName("type").Enum().Values()
	for i := range values.Len() {
		if value := values.Get(i); value.Number() > 0 && value.Number() < firstAddition {
			types = append(types, string(value.Name()))
		}
	}

	return types
}

// Every field and enum value of our schema is one of Mesos, or has the number of an addition. This also covers values that no sample has.
func TestSchemaAgreesWithMesos(t *testing.T) {
	c := comparison{t: t, seen: map[protoreflect.FullName]bool{}}
	for _, name := range []string{"scheduler.Event", "executor.Event", "master.Event", "master.Response", "agent.Response"} {
		c.messages(wire.TypeNamed(name), mesosType(name))
	}

	// Mesos has this value, and our master never sends it.
	require.Equal(t, []protoreflect.FullName{"mesos.v1.MasterInfo.Capability.QUOTA_V2"}, c.unknown)
}

// comparison compares our schema with that of Mesos.
type comparison struct {
	t       *testing.T
	seen    map[protoreflect.FullName]bool // types of Mesos
	unknown []protoreflect.FullName        // our fields and values that are not marked as additions
}

func (c *comparison) messages(ours, theirs protoreflect.MessageDescriptor) {
	if c.seen[theirs.FullName()] {
		return
	}
	c.seen[theirs.FullName()] = true

	for i := range ours.Fields().Len() {
		field := ours.Fields().Get(i)
		if other := theirs.Fields().ByName(field.Name()); other != nil {
			c.fields(field, other)
		} else if field.Number() < firstAddition {
			c.unknown = append(c.unknown, field.FullName())
		}
	}
}

func (c *comparison) fields(ours, theirs protoreflect.FieldDescriptor) {
	assert.Equal(c.t, theirs.Number(), ours.Number(), ours.FullName())
	assert.Equal(c.t, theirs.IsList(), ours.IsList(), ours.FullName())
	require.Equal(c.t, theirs.Kind(), ours.Kind(), ours.FullName())

	switch ours.Kind() {
	case protoreflect.MessageKind:
		c.messages(ours.Message(), theirs.Message())
	case protoreflect.EnumKind:
		c.enums(ours.Enum(), theirs.Enum())
	}
}

func (c *comparison) enums(ours, theirs protoreflect.EnumDescriptor) {
	if c.seen[theirs.FullName()] {
		return
	}
	c.seen[theirs.FullName()] = true

	for i := range ours.Values().Len() {
		value := ours.Values().Get(i)
		if other := theirs.Values().ByName(value.Name()); other != nil {
			assert.Equal(c.t, other.Number(), value.Number(), value.FullName())
		} else if value.Number() < firstAddition {
			c.unknown = append(c.unknown, value.FullName())
		}
	}
}
