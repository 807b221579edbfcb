// Package wire is the codec of the Mesos v1 API: it converts the messages of package msg from and to JSON and protobuf. Each message has
// one function that lists its fields, for reading and writing. The functions for fields are exported for the routes that list their own.
package wire

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// The content types of the two encodings.
const (
	JSON     = "application/json"
	Protobuf = "application/x-protobuf"
)

// ErrMalformed means that a text is not a valid message of the API.
var ErrMalformed = errors.New("malformed message")

// maxMembers limits the fields of one object, both known and unknown.
const maxMembers = 10_000

// codec reads or writes one message, in the JSON of docs/http.md §5 or in protobuf. Each message has one function that lists its fields. It
// is used for reading and writing, and for both encodings, so each field is described only once.
type codec struct {
	reading bool
	Form    Form   // for writing
	out     []byte // written so far
	token   []byte // buffer for a value that is converted between JSON and protobuf
	path    []step // current position in the message, for errors
	err     error  // the first error; after it nothing is read or written
	refusal error  // the message is valid, but its framework is refused

	// Shared buffers for all objects that are being read.
	openFields  []wireField
	openMembers []member

	// Only while a large text in JSON is read:
	outline   outline
	resources map[string]resource.Resources // by their text; most tasks and agents have the same few

	objects []*Object // one for each level of nesting, for reuse
	depth   int       // number of objects in use

	// unfit is the first error about resources that have a valid format but invalid content. In a task or an operation it affects only this
	// part, and elsewhere the whole message.
	unfit   error
	refused []msg.Message // events about the tasks and operations that are left out because of unfit
}

// codecs keeps codecs for their buffers. Allocating these took as long as the work on a short message.
var codecs = sync.Pool{New: func() any { return new(codec) }}

// maxKept is the size in bytes of the largest message whose codec is used again.
const maxKept = 64 << 10

// recycle ends the use of c for a message of a size.
func (c *codec) recycle(size int) {
	if size <= maxKept {
		*c = codec{out: c.out[:0], token: c.token[:0], path: c.path[:0], openFields: c.openFields[:0], openMembers: c.openMembers[:0], objects: c.objects}
		codecs.Put(c)
	}
}

// Form is the format of messages for a client (docs/http.md §5, mesosv1/clients.md).
type Form struct {
	Content    string   // typeJSON or typeProtobuf; "": JSON
	MultiRole  bool     // offers carry their role
	Refinement bool     // reservations are lists
	Operator   bool     // resources have the form for operators
	Extended   bool     // offers and answers to operators have the fields that only Proffer knows
	Shapes     bool     // the subscription has had a hint with shapes, so offers have the fields about kept room
	Brief      bool     // tasks have no status that only repeats their state
	NoCommands bool     // tasks have no command line, even with Extended
	Master     *Address // address of the master for clients; nil: a client writes the message
}

type step struct {
	name string
	item int // of a list, -1: none
}

// Object is a message that is being read or written.
type Object struct {
	*codec
	is      protoreflect.MessageDescriptor // protobuf type; nil: the message is in JSON
	fields  []wireField                    // read from protobuf
	members []member                       // read from JSON
	any     bool                           // a field was written already
}

type member struct{ name, value []byte }

// need says whether a field is required.
type need bool

const (
	May  need = false
	Must need = true
)

// Decode reads one message in JSON.
func Decode(b []byte, f func(*Object)) error { return DecodeAs(JSON, "", b, f) }

// DecodeAs reads one message. content is typeJSON or typeProtobuf. name is the name of its type for typeNamed.
func DecodeAs(content, name string, b []byte, f func(*Object)) error {
	c := codecs.Get().(*codec)
	defer c.recycle(len(b))
	c.reading = true
	if content == Protobuf {
		c.inner(TypeNamed(name), b, f)
		return cmp.Or(c.err, c.unfit)
	}
	return c.readJSON(b, maxKept, f)
}

// readJSON reads a message in JSON. If it has more than large bytes, it gets an outline and a cache of resources.
func (c *codec) readJSON(b []byte, large int, f func(*Object)) error {
	if !utf8.Valid(b) {
		return fmt.Errorf("%w: it is not UTF-8", ErrMalformed)
	}

	if len(b) > large {
		c.outline = outlineOf(b)
		c.resources = map[string]resource.Resources{}
	}
	if c.outline == nil && !json.Valid(b) {
		var x json.RawMessage
		return fmt.Errorf("%w: it is not JSON: %w", ErrMalformed, json.Unmarshal(b, &x))
	}

	value, _ := c.outline.cut(b)
	c.inner(nil, value, f)
	return cmp.Or(c.err, c.unfit)
}

// Encode appends one message to b in JSON.
func Encode(b []byte, how Form, f func(*Object)) ([]byte, error) {
	how.Content = JSON
	return EncodeAs("", b, how, f)
}

// EncodeAs appends one message to b. name is the name of its type for typeNamed.
func EncodeAs(name string, b []byte, how Form, f func(*Object)) ([]byte, error) {
	c := codecs.Get().(*codec)
	c.Form = how
	var t protoreflect.MessageDescriptor
	if how.Content == Protobuf {
		t = TypeNamed(name)
	}
	c.inner(t, nil, f)
	if len(c.out) > maxKept && b == nil {
		return c.out, c.err
	}
	defer c.recycle(len(c.out))
	return append(b, c.out...), c.err
}

// inner reads the message b of type t, or writes one. t is nil for JSON.
func (c *codec) inner(t protoreflect.MessageDescriptor, b []byte, f func(*Object)) {
	if c.err != nil {
		return
	}
	if c.depth == len(c.objects) {
		c.objects = append(c.objects, new(Object))
	}
	o := c.objects[c.depth]
	*o = Object{codec: c, is: t}
	c.depth++
	c.out = doubled(c.out, 1<<10)
	switch {
	case c.reading:
		fields, members := len(c.openFields), len(c.openMembers)
		o.split(b)
		if c.err == nil {
			f(o)
		}
		c.openFields, c.openMembers = c.openFields[:fields], c.openMembers[:members]
	case t != nil:
		f(o)
	default:
		c.out = append(c.out, '{')
		f(o)
		c.out = append(c.out, '}')
	}
	c.depth--
}

// doubled returns list with room for n more elements. It doubles the capacity: append adds only a quarter to a long list, and so it
// copies the state of a cluster five times.
func doubled[T any](list []T, n int) []T {
	if cap(list)-len(list) >= n {
		return list
	}
	return slices.Grow(list, max(len(list), n))
}

// split finds the fields of the message b.
func (o *Object) split(b []byte) {
	if o.is != nil {
		start := len(o.openFields)
		all, err := split(o.openFields, o.is, b)
		if err != nil {
			o.fail("%w", err)
			return
		}
		o.openFields, o.fields = all, all[start:]
		return
	}
	if b[0] != '{' {
		o.fail("an object is expected, not %.40s", b)
		return
	}
	start := len(o.openMembers)
	o.outline.members(b, func(name, value []byte) bool {
		o.openMembers = append(o.openMembers, member{unquoted(name), value})
		o.members = o.openMembers[start:]
		return len(o.members) <= maxMembers
	})
	if len(o.members) > maxMembers {
		o.fail("more than %d fields in one object", maxMembers)
	}
}

func (c *codec) fail(format string, args ...any) {
	if c.err == nil {
		c.err = c.fault(fmt.Errorf(format, args...))
	}
}

func (c *codec) fault(err error) error { return fmt.Errorf("%w: %s%w", ErrMalformed, c.where(), err) }

// fits runs f, and returns an error if f has read resources with invalid content.
func (c *codec) fits(f func()) error {
	c.unfit = nil
	f()
	err := c.unfit
	c.unfit = nil
	return err
}

// where returns the current position in the message, such as "accept.operations[1].launch: ".
func (c *codec) where() string {
	if len(c.path) == 0 {
		return ""
	}
	var b strings.Builder
	for i, s := range c.path {
		if i > 0 {
			b.WriteByte('.')
		}
		b.WriteString(s.name)
		if s.item >= 0 {
			fmt.Fprintf(&b, "[%d]", s.item)
		}
	}
	return b.String() + ": "
}

// at runs f with the position set to a field, or to an item of the field.
func (c *codec) at(name string, item int, f func()) {
	c.path = append(c.path, step{name, item})
	f()
	c.path = c.path[:len(c.path)-1]
}

// Get returns the JSON value of a field, or nil if the field is unset or null. If a field occurs twice, the last one counts. A value from
// protobuf is valid until the next call.
func (o *Object) Get(name string, n need) []byte {
	if o.err != nil {
		return nil
	}
	var value []byte
	if o.is != nil {
		value = o.translated(name)
	}
	for i := len(o.members) - 1; i >= 0 && value == nil; i-- {
		if string(o.members[i].name) == name {
			value = o.members[i].value
		}
	}
	if value != nil && string(value) != "null" {
		return value
	}
	o.missing(name, n)
	return nil
}

func (o *Object) missing(name string, n need) {
	if n == Must {
		o.fail("the field %q is missing", name)
	}
}

// Only fails if a JSON object that is read has a field that is not among names. Use it where an absent field removes something, so that a
// misspelt name would do harm.
func (o *Object) Only(names ...string) {
	for _, m := range o.members {
		if !slices.Contains(names, string(m.name)) {
			o.fail("unknown field %.40q; the fields are: %s", m.name, strings.Join(names, ", "))
		}
	}
}

// key begins a field that is written in JSON.
func (o *Object) key(name string) {
	if o.any {
		o.out = append(o.out, ',')
	}
	o.any = true
	o.out = append(AppendString(o.out, name), ':')
}

// value reads a field with read if the field is set, or writes it with write if there is set or the field is required.
func (o *Object) value(name string, n need, there bool, read func(b []byte) error, write func()) {
	if !o.reading {
		if there || n == Must {
			o.put(name, write)
		}
		return
	}
	b := o.Get(name, n)
	if b == nil {
		return
	}
	if err := read(b); err != nil {
		o.at(name, -1, func() { o.fail("%w", err) })
	}
}
