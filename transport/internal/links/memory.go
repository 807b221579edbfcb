package links

import (
	"reflect"

	"github.com/proffer-go/proffer/offer/msg"
)

const (
	queueEntryBytes = 64
	hiddenBytes     = 256 // a guess for a value with private fields, such as resources
)

// BytesOf estimates the memory of a message in a queue. Parts that it shares with other messages count in full.
func BytesOf(m msg.Message) int { return queueEntryBytes + messageBytes(m) }

func valueBytes(v reflect.Value) int {
	if !v.IsValid() {
		return 0
	}
	return int(v.Type().Size()) + indirectBytes(v)
}

// indirectBytes returns the memory that v points to.
func indirectBytes(v reflect.Value) (sum int) {
	switch v.Kind() {
	case reflect.String:
		return v.Len()
	case reflect.Pointer, reflect.Interface:
		return valueBytes(v.Elem())
	case reflect.Slice:
		if v.Len() == 0 || v.Type().Elem().Kind() == reflect.Uint8 {
			return v.Len()
		}
		for i := range v.Len() {
			sum += valueBytes(v.Index(i))
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			sum += valueBytes(entry.Key()) + valueBytes(entry.Value())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			field := v.Field(i)
			if !field.CanInterface() {
				return hiddenBytes
			}
			sum += indirectBytes(field)
		}
	}
	return sum
}
