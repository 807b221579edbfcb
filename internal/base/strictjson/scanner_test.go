package strictjson_test

import (
	"encoding/json"
	"testing"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/base/strictjson"
)

// Strings are scanned in words of eight bytes. Every byte at every place of a word has the same meaning as for encoding/json.
func TestEveryByteAtEveryPlaceOfAString(t *testing.T) {
	for place := 1; place <= 20; place++ {
		for c := range 256 {
			text := []byte(`"nnnnnnnnnnnnnnnnnnnn"`)
			text[place] = byte(c)
			var got, want string
			valid := json.Unmarshal(text, &want) == nil && utf8.Valid(text)
			if err := strictjson.Unmarshal(text, &got); valid != (err == nil) || valid && got != want {
				t.Fatalf("%q gives %q and the error %v", text, got, err)
			}
		}
	}
}
