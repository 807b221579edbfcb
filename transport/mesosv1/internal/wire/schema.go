package wire

import (
	_ "embed"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
)

//go:generate go -C ../../mesos/compile run .

//go:embed descriptors.binpb
var descriptors []byte

// schema has the messages of mesos/v1/*.proto, with the protobuf number and type of each field.
var schema = sync.OnceValue(func() *protoregistry.Files {
	var set descriptorpb.FileDescriptorSet
	err := proto.Unmarshal(descriptors, &set)
	var files *protoregistry.Files
	if err == nil {
		files, err = protodesc.NewFiles(&set)
	}
	if err != nil {
		panic(err) // the program was built with a broken file
	}
	return files
})

// TypeNamed returns a message of the schema, such as "scheduler.Call".
func TypeNamed(name string) protoreflect.MessageDescriptor {
	d, err := schema().FindDescriptorByName(protoreflect.FullName("mesos.v1." + name))
	if err != nil {
		panic(err)
	}
	return d.(protoreflect.MessageDescriptor)
}
