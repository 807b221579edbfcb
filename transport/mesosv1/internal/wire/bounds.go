package wire

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// A value takes two bytes on the wire and up to a hundred in memory. So the size of a call in bytes is not enough to limit its cost.
const (
	MaxValues = 1 << 20 // fields and items of lists in one call, at all levels together
	maxDepth  = 100     // nested messages, as in protobuf's own libraries
)

// ErrTooMany means that a call has more than MaxValues values.
var ErrTooMany = errors.New("too many values")

var (
	errValues = fmt.Errorf("%w: a call may have %d fields and items of lists in all; split it", ErrTooMany, MaxValues)
	errDepth  = fmt.Errorf("%w: messages are nested more than %d levels deep", ErrMalformed, maxDepth)
)

// DecodeRequest is DecodeAs for what a server receives. Before it allocates anything, it refuses a call that exceeds the bounds.
// Answers have no such bounds, because the state of a cluster is one message.
func DecodeRequest(content, name string, b []byte, f func(*Object)) error {
	var err error
	if content != Protobuf {
		err = checkJSON(b)
	} else if room := MaxValues; len(b) > room { // each value has a byte; the depth is checked while decoding
		err = checkProtobuf(TypeNamed(name), b, &room, 0)
	}
	if err != nil {
		return err
	}
	return DecodeAs(content, name, b, f)
}

// checkJSON checks the bounds of a text. The decoder reports later if it is not JSON.
func checkJSON(b []byte) error {
	values, depth := 0, 0
	for i := 0; i < len(b); i++ {
		switch b[i] {
		case '"':
			for i++; i < len(b) && b[i] != '"'; i++ {
				if b[i] == '\\' {
					i++
				}
			}
		case '{', '[':
			values++
			if depth++; depth > maxDepth {
				return errDepth
			}
		case '}', ']':
			depth--
		case ',':
			values++
		}
	}
	if values > MaxValues {
		return errValues
	}
	return nil
}

// checkProtobuf subtracts the values of the message b from room. The decoder reports later if it is not protobuf.
func checkProtobuf(t protoreflect.MessageDescriptor, b []byte, room *int, depth int) error {
	if depth > maxDepth {
		return errDepth
	}
	for known := t.Fields(); len(b) > 0; {
		number, kind, size := protowire.ConsumeField(b)
		if size < 0 {
			return nil
		}
		*room--
		if f := known.ByNumber(number); f != nil && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(b)
			value, _ := protowire.ConsumeBytes(b[tag:])
			if packed(f, kind) {
				*room -= len(value)
			} else if f.Message() != nil {
				if err := checkProtobuf(f.Message(), value, room, depth+1); err != nil {
					return err
				}
			}
		}
		if *room < 0 {
			return errValues
		}
		b = b[size:]
	}
	return nil
}
