//go:build unix

package process_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

// entry is a file in an archive; link makes it a link.
type entry struct{ name, text, link string }

func tarball(t *testing.T, entries ...entry) []byte {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	w := tar.NewWriter(z)
	for _, e := range entries {
		h := &tar.Header{Name: e.name, Size: int64(len(e.text)), Mode: 0o755}
		if e.link != "" {
			h.Typeflag, h.Linkname = tar.TypeSymlink, e.link
		}
		require.NoError(t, w.WriteHeader(h))
		_, err := w.Write([]byte(e.text))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	require.NoError(t, z.Close())
	return b.Bytes()
}

func zipped(t *testing.T, name, text string) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	f, err := w.Create(name)
	require.NoError(t, err)
	_, err = f.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.Bytes()
}

// docs/frameworks.md §4: the files that a command asks for are there before it starts.
func TestFetch(t *testing.T) {
	files := t.TempDir()
	put := func(name string, text []byte) string {
		name = filepath.Join(files, name)
		require.NoError(t, os.WriteFile(name, text, 0o600))
		return name
	}
	script := put("run.sh", []byte("#!/bin/sh\ncat tar/a zip/b c web.txt\n"))
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/dir/web.txt" {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write([]byte("web"))
	}))
	defer web.Close()
	c := start(t, process.Options{MaxFetch: 1 << 20})
	good := msg.TaskInfo{ID: "good", Command: &msg.CommandInfo{Value: "./bin/run", URIs: []msg.URI{
		{Value: "file://" + script, Executable: true, OutputFile: "bin/run"},
		{Value: put("a.tgz", tarball(t, entry{name: "./"}, entry{name: "tar/a", text: "tar "}, entry{name: "/tar/link", link: "a"})), Extract: true},
		{Value: put("only.tgz", tarball(t, entry{name: "l", link: "/etc"})), Extract: true},
		{Value: put("b.zip", zipped(t, "zip/b", "zip ")), Extract: true},
		{Value: put("c", []byte("plain ")), Extract: true},
		{Value: web.URL + "/dir/web.txt?version=3"},
	}}}
	c.launch(good)
	c.until("good", msg.TaskFinished)
	require.Equal(t, "tar zip plain web", c.file("stdout"))

	for id, bad := range map[msg.TaskID]struct {
		uri  msg.URI
		want string
	}{
		"missing":  {msg.URI{Value: files + "/none"}, "no such file"},
		"relative": {msg.URI{Value: "run.sh"}, "not absolute"},
		"folder":   {msg.URI{Value: files}, "not a regular file"},
		"scheme":   {msg.URI{Value: "hdfs://x/y"}, "hdfs is not supported"},
		"404":      {msg.URI{Value: web.URL + "/none"}, "404 Not Found"},
		"unnamed":  {msg.URI{Value: web.URL}, "output_file"},
		"outside":  {msg.URI{Value: script, OutputFile: "../x"}, "escapes"},
		"absolute": {msg.URI{Value: script, OutputFile: "/tmp/x"}, "escapes"},
		"up":       {msg.URI{Value: put("up.tgz", tarball(t, entry{name: "../x", text: "x"})), Extract: true}, "escapes"},
		"link": {msg.URI{Value: put("link.tgz", tarball(t, entry{name: "l", link: files}, entry{name: "l/x", text: "x"})), Extract: true},
			"escapes"},
		"links that lead out together": {msg.URI{Value: put("together.tgz", tarball(t, entry{name: "a/b/l", link: "../../here/.."},
			entry{name: "here", link: "."}, entry{name: "a/b/l/x", text: "x"})), Extract: true}, "escapes"},
		"bomb":    {msg.URI{Value: put("bomb.tgz", tarball(t, entry{name: "x", text: string(make([]byte, 2<<20))})), Extract: true}, "exceed the size limit"},
		"broken":  {msg.URI{Value: put("broken.zip", []byte("no")), Extract: true}, "zip"},
		"foreign": {msg.URI{Value: put("x.tar.xz", []byte("no")), Extract: true}, "xz"},
	} {
		c.launch(msg.TaskInfo{ID: id, Command: &msg.CommandInfo{Value: "true", URIs: []msg.URI{bad.uri}}})
		s := c.until(id, msg.TaskFailed)
		require.Equal(t, msg.ReasonContainerLaunchFailed, s.Reason)
		require.Contains(t, s.Message, bad.want, id)
		require.Contains(t, s.Message, bad.uri.Value)
	}
	require.NoFileExists(t, filepath.Join(files, "x"))
}

// A task that is killed while it fetches does not wait for the server.
func TestKillWhileFetching(t *testing.T) {
	asked, done := make(chan struct{}), make(chan struct{})
	web := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(asked)
		<-r.Context().Done()
		close(done)
	}))
	defer web.Close()
	c := start(t, process.Options{})
	c.launch(msg.TaskInfo{ID: "t", Command: &msg.CommandInfo{Value: "true", URIs: []msg.URI{{Value: web.URL + "/x"}}}})
	c.until("t", msg.TaskStarting)
	<-asked
	require.NoError(t, c.driver.Kill("t", "", msg.KillPolicy{}))
	c.until("t", msg.TaskKilled)
	<-done
}
