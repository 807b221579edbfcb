package msg_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/randmsg"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func TestPlansWriteWhatReflectionWrites(t *testing.T) {
	types := typesOf("isMessage")
	rapid.Check(t, func(t *rapid.T) {
		m := filler{t: t}.of(rapid.SampledFrom(types).Draw(t, "type")).(msg.Message)

		text, err := msg.Marshal(m)
		require.NoError(t, err)
		require.Equal(t, msg.PlainText(m), string(text))
	})
}

func TestEstimatesOfFrequentMessagesAgreeWithReflection(t *testing.T) {
	random := long.Rand(t)
	for range long.Or(t, 3000, 150) {
		checkEstimates[msg.Accept](t, random)
		checkEstimates[msg.RunTasks](t, random)
		checkEstimates[msg.ExecutorUpdate](t, random)
		checkEstimates[msg.Acknowledge](t, random)
	}
}

func checkEstimates[M msg.Message](t *testing.T, random *rand.Rand) {
	for _, m := range []M{randmsg.Value[M](random), oddValue[M](random)} {
		plain, shortcut := msg.Estimates(m)
		require.Equal(t, plain, shortcut, "add new fields to codecsize_frequent.go: %T %+[1]v", m)
	}
}

// requireSameReading compares a Codec, which tries the quick reader first, with the full reader.
func requireSameReading(t *testing.T, codec *msg.Codec, text []byte) {
	want, wantErr := msg.Unmarshal(text)
	borrowed := bytes.Clone(text)
	got, gotErr := codec.Unmarshal(borrowed)
	clear(borrowed)

	require.Equal(t, fmt.Sprint(wantErr), fmt.Sprint(gotErr), "%s", text)
	require.Equal(t, want, got, "%s", text)
}

// damage makes one small change in a text.
func damage(random *rand.Rand, text []byte) []byte {
	words := []string{"", "0", "-", "9999999999", ".5", "null", `\`, `\n`, `"`, "=", " ", "\n", "é", "\xff", ",", "[", "]", "{", "}"}
	at := random.IntN(len(text))
	end := min(at+random.IntN(3), len(text))

	word := []byte(words[random.IntN(len(words))])
	if random.IntN(4) == 0 {
		word = text[random.IntN(at+1):at]
	}
	return slices.Concat(text[:at], word, text[end:])
}

func TestQuickReaderAgreesWithTheFullReader(t *testing.T) {
	random := long.Rand(t)
	var codec msg.Codec
	quick := 0

	rounds := long.Or(t, 150, 3)
	for range rounds {
		for _, kind := range typesOf("isMessage") {
			m := reflect.New(kind).Elem()
			randmsg.Fill(random, m)
			text, err := msg.Marshal(m.Interface().(msg.Message))
			if err != nil {
				continue
			}

			if msg.ReadsQuickly(text) {
				quick++
			}
			requireSameReading(t, &codec, text)
			for range 10 {
				requireSameReading(t, &codec, damage(random, text))
			}
		}
	}

	require.Greater(t, quick, rounds*len(typesOf("isMessage"))*3/4, "the test must reach the quick reader")
}

func FuzzCodec(f *testing.F) {
	golden, err := os.ReadFile("testdata/codec-v1.txt")
	require.NoError(f, err)
	for line := range bytes.Lines(golden) {
		f.Add(bytes.TrimSpace(line))
	}

	task := msg.TaskInfo{ID: "a", Data: []byte("input"), Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "f"}}
	launch, err := msg.Marshal(msg.Accept{Operations: []msg.Operation{msg.Launch(task, task)}})
	require.NoError(f, err)
	f.Add(launch)

	for _, number := range []string{"05", "0", "5.0", "-5", "9223372036854775808"} {
		f.Add([]byte(`{"v":1,"type":"Decline","filters":{"refuse":` + number + `}}`))
	}

	const levels = 124 // too deep only together with the message around them
	deep := `"resources":[{"later":` + strings.Repeat("[", levels) + strings.Repeat("]", levels) + `,`
	f.Add(bytes.ReplaceAll(launch, []byte(`"resources":[{`), []byte(deep)))

	f.Fuzz(func(t *testing.T, text []byte) { requireSameReading(t, new(msg.Codec), text) })
}
