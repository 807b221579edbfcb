package winpath_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/base/winpath"
	_ "github.com/proffer-go/proffer/internal/test/long"
)

func TestEscape(t *testing.T) {
	for name, want := range map[string]string{
		"email:send": "email%3Asend",
		"ready?":     "ready%3F",
		"...":        "..%2E",
		"aux":        "%61ux",
		"COM1 .txt":  "%43OM1 .txt",
		"auxiliary":  "auxiliary",
		"größe 5%.x": "größe 5%.x",
	} {
		require.Equal(t, want, winpath.Escape(name))
	}
}

func TestEscapedNamesAreAllowed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := winpath.Escape(rapid.StringMatching(`(nul|Com1|conin\$|[aé%. :?*]){1,4}`).Draw(t, "name"))
		require.True(t, filepath.IsLocal(name))
		require.Equal(t, name, winpath.Escape(name))
	})
}

func TestIsAbs(t *testing.T) {
	for path, want := range map[string]bool{`C:\work`: true, "d:/work": true, `\\host\share`: true, "/work": false, "a:b": false, "": false} {
		require.Equal(t, want, winpath.IsAbs(path), path)
	}
}

func TestCutFileURL(t *testing.T) {
	for value, want := range map[string]string{"file:///C:/port": "C:/port", "file:///etc/port": "/etc/port", "/C:/port": "/C:/port"} {
		path, found := winpath.CutFileURL(value)
		require.Equal(t, want, path)
		require.Equal(t, value != want, found)
	}
}
