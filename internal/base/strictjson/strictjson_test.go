package strictjson_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/strictjson"
)

type inner struct {
	ID    string `json:"id"`
	Shown bool   `json:"shown,omitempty"`
}

// Shadowed is embedded in sample, which has a Port of its own.
type Shadowed struct {
	Port string
	Zone string
}

type sample struct {
	Shadowed
	Port   uint16
	Count  int8             `json:"count"`
	Share  float64          `json:"share"`
	Data   []byte           `json:"data"`
	Seed   [2]byte          `json:"seed"`
	List   []inner          `json:"list"`
	Table  map[string]inner `json:"table"`
	Next   *sample          `json:"next"`
	Later  json.RawMessage  `json:"later"`
	Hidden string           `json:"-"`
	Call   func()           `json:"call"`
}

// What is strict aside, values are those of encoding/json.
func TestReadsAsEncodingJSON(t *testing.T) {
	for _, text := range []string{
		`{}`, ` {"Port":80, "zone":"z","COUNT":-128,"share":1.5e3} `, `{"data":"AQI=","seed":[1,2],"list":[{"id":"a\u00e9\"","shown":true},{}]}`,
		`{"table":{"x":{"id":"1"},"":{}},"next":{"next":{"count":1},"list":[]}}`, `{"later":{"a":[1,null]},"Port":null,"list":null,"next":null,"table":null}`,
	} {
		var got, want sample
		require.NoError(t, strictjson.Unmarshal([]byte(text), &got), text)
		require.NoError(t, json.Unmarshal([]byte(text), &want))
		require.Equal(t, want, got, text)
	}
}

// Errors say where, what and what to do.
func TestErrors(t *testing.T) {
	for text, want := range map[string]string{
		``:                                `byte 0: an object expected, but the text ends`,
		`{} {}`:                           `byte 3: the end expected, not an object`,
		`{"count":1,}`:                    `byte 11: a string expected, not '}'`,
		`{"count":128}`:                   `count: byte 9: a whole number of up to 8 bits expected, not 128`,
		`{"count":1.0}`:                   `count: byte 9: a whole number of up to 8 bits expected, not 1.0`,
		`{"Port":-1}`:                     `Port: byte 8: a whole number from 0 on, of up to 16 bits expected, not -1`,
		`{"share":1e999}`:                 `share: byte 9: a number that is not as large expected, not 1e999`,
		`{"share":01}`:                    `share: byte 9: a number expected, not 01`,
		`{"data":"?"}`:                    `data: byte 8: base64 expected, not "?"`,
		`{"seed":[1]}`:                    `seed: 1 items, and there must be 2`,
		`{"list":[{"id":"a"},{"id":7}]}`:  `list[1].id: byte 26: a string expected, not 7`,
		`{"list":[{"idd":"a"}]}`:          `list[0]: byte 10: field "idd" is not known: remove it, or use one of id, shown`,
		`{"count":1,"Count":2}`:           `byte 11: field "Count" is there twice: remove one`,
		`{"table":{"a b":{"id":1}}}`:      `table["a b"].id: byte 22: a string expected, not 1`,
		`{"table":{"a":{},"a":{}}}`:       `table: byte 17: field "a" is there twice: remove one`,
		`{"later":{"a":[{"b":1,"b":2}]}}`: `later: byte 22: field "b" is there twice: remove one`,
		`{"call":1}`:                      `call: byte 8: no value can be here: remove it`,
		"{\"Zone\":\"\xff\"}":             `Zone: byte 8: a string is not UTF-8`,
		`{"next":{"later":nul}}`:          `next.later: byte 17: a value expected, not nul`,
	} {
		var v sample
		require.EqualError(t, strictjson.Unmarshal([]byte(text), &v), want, text)
	}
	deep := strings.Repeat(`[`, 200)
	require.ErrorIs(t, strictjson.Unmarshal([]byte(deep), new(json.RawMessage)), strictjson.ErrDeep)
}

// A decoder can be stricter, or ignore what a later version added.
func TestOptions(t *testing.T) {
	read := func(text string, set func(d *strictjson.Decoder), skip ...string) (v inner, err error) {
		d := strictjson.New([]byte(text))
		set(d)
		return v, d.Decode(&v, skip...)
	}
	exact := func(d *strictjson.Decoder) { d.Exact = true }
	_, err := read(`{"ID":"a"}`, exact)
	require.ErrorContains(t, err, `"ID" is not known`)
	_, err = read(`null`, exact)
	require.ErrorContains(t, err, `an object expected`)
	v, err := read(`{"later":{"x":[]},"id":"a"}`, func(d *strictjson.Decoder) { d.Lenient = true })
	require.NoError(t, err)
	require.Equal(t, "a", v.ID)
	v, err = read(`{"op":"x","id":"a"}`, exact, "op")
	require.NoError(t, err)
	require.Equal(t, "a", v.ID)
	_, err = read(`{"op":"x","op":"a"}`, exact, "op")
	require.ErrorContains(t, err, `twice`)
}

// The scanner accepts what encoding/json does, but for text that is not UTF-8 or nests deep.
func FuzzScanner(f *testing.F) {
	for _, text := range []string{
		`{}`, `[]`, "{ \t\r\n}", `[1,-2.5e7 , "a\"]" ,null,{"b":[{}]} ]`, `{"a":"}","\u0061\\":[[],{"x":"\\"}],"":0}`, `{"é":"\ud83d\ude00"}`,
		`-0`, `00`, `1.`, `.1`, `1e+`, `1E-05`, `+1`, `-`, `"\x"`, `"\`, `tru`, `nullx`, "\"\x01\"", `[1 2]`, `{"a" 1}`, `{1:2}`, `"\ud83d"`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		s := strictjson.Scanner{Text: string(text)}
		err := s.Skip()
		if err == nil {
			err = s.End()
		}
		if strings.Count(string(text), "[")+strings.Count(string(text), "{") < 100 && utf8.Valid(text) {
			require.Equal(t, json.Valid(text), err == nil, "%s: %v", text, err)
		}
		var got, want map[string]string
		if strictjson.Unmarshal(text, &got) == nil {
			require.NoError(t, json.Unmarshal(text, &want))
			require.Equal(t, want, got)
		}
	})
}

func ExampleUnmarshal() {
	var weight struct {
		Role   string  `json:"role"`
		Weight float64 `json:"weight"`
	}
	fmt.Println(strictjson.Unmarshal([]byte(`{"role":"eng","wieght":2}`), &weight))
	// Output: byte 14: field "wieght" is not known: remove it, or use one of role, weight
}
