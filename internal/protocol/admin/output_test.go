package admin_test

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer/msg"
)

func readOutput(t *testing.T, files map[string]string, query string) admin.Output {
	reader := admin.OutputReader(func(_ context.Context, file string, offset, length int64) (msg.FileData, error) {
		size := int64(len(files[file]))
		if offset < 0 {
			offset = max(size-length, 0)
		}
		return msg.FileData{Offset: offset, Size: size, Data: []byte(files[file][offset:min(offset+length, size)])}, nil
	})

	values, err := url.ParseQuery(query)
	require.NoError(t, err)

	out, err := reader.Read(t.Context(), values)
	require.NoError(t, err)
	return out
}

func TestOutputOpensOnTheStreamWithText(t *testing.T) {
	require.Equal(t, "stderr", readOutput(t, map[string]string{"stderr": "oh"}, "").File)
	require.Equal(t, "stdout", readOutput(t, map[string]string{"stdout": "hi", "stderr": "oh"}, "").File)
	require.Equal(t, "stdout", readOutput(t, map[string]string{"stderr": "oh"}, "file=stdout").File)
}

func TestPartsOfOutputAddUpToItsText(t *testing.T) {
	for written, want := range map[string]string{"€": "€", "\x1b[1;31mred €\x1b[0m\n": "red €\n"} {
		files := map[string]string{"stdout": strings.Repeat(written, 30_000)}
		want = strings.Repeat(want, 30_000)

		part := readOutput(t, files, "")
		backwards := part.Text
		for part.Offset > 0 {
			part = readOutput(t, files, fmt.Sprint("before=", part.Offset))
			require.Equal(t, strings.ToValidUTF8(part.Text, "?"), part.Text)
			backwards = part.Text + backwards
		}
		require.True(t, want == backwards, "%q, backwards", written)

		forwards := part.Text
		for part.End < part.Size {
			part = readOutput(t, files, fmt.Sprint("from=", part.End))
			require.Equal(t, strings.ToValidUTF8(part.Text, "?"), part.Text)
			forwards += part.Text
		}
		require.True(t, want == forwards, "%q, forwards", written)
	}
}
