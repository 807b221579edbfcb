//go:build unix

package process

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
	"github.com/ulikunitz/xz"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
)

var longAgo = time.Unix(1_500_000_000, 0)

// member is an entry of an archive. text is its content, or the target of a link.
type member struct {
	kind       byte
	name, text string
}

func tarOf(t *testing.T, members []member) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, m := range members {
		h := &tar.Header{Typeflag: m.kind, Name: m.name, Mode: 0o777, ModTime: longAgo, Linkname: m.text}
		if m.kind == tar.TypeReg {
			h.Size, h.Linkname = int64(len(m.text)), ""
		}
		require.NoError(t, w.WriteHeader(h))
		_, err := w.Write([]byte(m.text)[:h.Size])
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return b.Bytes()
}

func zipOf(t *testing.T, members []member) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, m := range members {
		h := &zip.FileHeader{Name: m.name, Modified: longAgo}
		h.SetMode(0o777 | map[byte]fs.FileMode{tar.TypeDir: fs.ModeDir, tar.TypeSymlink: fs.ModeSymlink}[m.kind])
		f, err := w.CreateHeader(h)
		require.NoError(t, err)
		_, err = io.WriteString(f, m.text)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return b.Bytes()
}

// emptyZipOf returns a zip whose entries have no content.
func emptyZipOf(t *testing.T, headers ...zip.FileHeader) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, h := range headers {
		_, err := w.CreateHeader(&h)
		require.NoError(t, err)
	}

	require.NoError(t, w.Close())
	return b.Bytes()
}

// windowsZipOf writes names as Windows PowerShell does. Links become files.
func windowsZipOf(t *testing.T, members []member) []byte {
	var headers []zip.FileHeader
	for _, m := range members {
		name := strings.ReplaceAll(m.name, "/", `\`)
		if m.kind == tar.TypeDir {
			name += `\`
		}
		headers = append(headers, zip.FileHeader{Name: name})
	}
	return emptyZipOf(t, headers...)
}

func compressed(t *testing.T, kind string, data []byte) []byte {
	var b bytes.Buffer
	var w io.WriteCloser
	var err error
	switch kind {
	case "gz":
		w, err = gzip.NewWriterLevel(&b, gzip.BestSpeed)
	case "xz":
		w, err = xz.WriterConfig{DictCap: 4096, BlockSize: 1024}.NewWriter(&b)
	case "zst":
		w, err = zstd.NewWriter(&b, zstd.WithWindowSize(1<<12), zstd.WithEncoderConcurrency(1))
	}
	require.NoError(t, err)
	_, err = w.Write(data)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.Bytes()
}

// unpackIn puts a file into a sandbox and unpacks it.
func unpackIn(t *testing.T, dir, name string, data []byte) error {
	box, err := os.OpenRoot(dir)
	require.NoError(t, err)
	defer box.Close()
	f := &fetcher{ctx: t.Context(), box: box, left: 1 << 20, links: map[string]bool{}}
	if err := f.write(name, 0o644, bytes.NewReader(data)); err != nil {
		return err
	}
	return f.unpack(name)
}

// describe lists all facts about the files in top, except those in skip.
func describe(t *testing.T, top, skip string) (all []string) {
	require.NoError(t, filepath.Walk(top, func(at string, info fs.FileInfo, err error) error {
		if at == skip {
			return filepath.SkipDir
		}
		text, _ := os.ReadFile(at)
		all = append(all, fmt.Sprint(at, info.Mode(), info.ModTime(), info.Sys().(*syscall.Stat_t).Nlink, string(text)))
		return err
	}))
	return all
}

// Random archives change nothing outside their sandbox, nor in a volume that is linked into it.
func TestUnpackingStaysInTheSandbox(t *testing.T) {
	rounds := long.Or(t, 1500, 80)
	top := t.TempDir()
	outside := filepath.Join(top, "1/2/3/4/5/6") // deep, so that even a bug stays in top
	box := filepath.Join(outside, "box")
	require.NoError(t, os.MkdirAll(box, 0o755))
	require.NoError(t, os.Mkdir(outside+"/a", 0o755))
	require.NoError(t, os.WriteFile(outside+"/b", []byte("safe"), 0o600))
	require.NoError(t, os.WriteFile(outside+"/a/b", []byte("safe"), 0o600))
	before, unpacked := describe(t, top, box), 0
	for seed := range long.Seeds(t, rounds) {
		random := rand.New(rand.NewPCG(seed, 1))
		name := func(parts ...string) string {
			var all []string
			for range 1 + random.IntN(2) {
				all = append(all, parts[random.IntN(len(parts))])
			}
			return strings.Join(all, "/")
		}
		require.NoError(t, os.Symlink(outside+"/a", box+"/volume"))
		var all []member
		for range 2 { // the second archive finds the links of the first
			members := make([]member, 1+random.IntN(4))
			for i := range members {
				m := member{kind: []byte{tar.TypeReg, tar.TypeDir, tar.TypeSymlink, tar.TypeSymlink, tar.TypeLink}[random.IntN(5)],
					name: name("a", "a", "a", "b", "b", "b", "c", "c", ".", "..", "volume"), text: name("a", "b", ".", "..", "../b", "volume", "volume/b")}
				if random.IntN(3) == 0 {
					m.text = path.Join(outside, name("a", "b", "."))
				}
				members[i] = m
			}
			if unpackIn(t, box, "x.tar", []func(*testing.T, []member) []byte{tarOf, zipOf}[seed%3/2](t, members)) == nil {
				unpacked++
			}
			require.Equal(t, before, describe(t, top, box), "seed %d: %q", seed, members)
			all = append(all, members...)
		}

		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		_ = unpackIn(t, box, "x.zip", windowsZipOf(t, all)) // it may be refused
		require.Equal(t, before, describe(t, top, box), "seed %d, from Windows: %q", seed, all)

		volume, _ := os.Readlink(box + "/volume")
		require.Equal(t, outside+"/a", volume, "seed %d", seed)
		entries, err := os.ReadDir(box)
		require.NoError(t, err)
		for _, e := range entries {
			require.NoError(t, os.RemoveAll(filepath.Join(box, e.Name())))
		}
	}
	require.Greater(t, unpacked, rounds/3, "too many archives are refused")
}

// noise cannot be compressed, so most damage hits it, and only a checksum shows that.
var noise = func() string {
	b := make([]byte, 600)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return string(b)
}()

var app = []member{{tar.TypeDir, "app/", ""}, {tar.TypeReg, "app/a", noise}, {tar.TypeSymlink, "app/sh", "/bin/sh"}, {tar.TypeReg, "app/z", "last"}}

func archives(t *testing.T) map[string][]byte {
	plain := tarOf(t, app)
	gz := compressed(t, "gz", plain)
	return map[string][]byte{"tar": plain, "zip": zipOf(t, app), "gz": gz, "xz": compressed(t, "xz", plain), "zst": compressed(t, "zst", plain),
		"gz twice": compressed(t, "gz", gz), "gz and zeros": append(gz[:len(gz):len(gz)], 0, 0, 0),
		"gz in parts": append(compressed(t, "gz", plain[:700]), compressed(t, "gz", plain[700:])...)}
}

func requireApp(t *testing.T, dir, what string) {
	for name, want := range map[string]string{"app/a": noise, "app/z": "last"} {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		require.Equal(t, want, string(text), what)
	}
}

// The content of an archive decides how it is unpacked. Times and links are kept.
func TestArchivesWithAnyName(t *testing.T) {
	for kind, data := range archives(t) {
		for _, name := range []string{"x.tar", "x.TGZ", "x.zip", "x.tar.xz", "x.tar.zst"} {
			dir := t.TempDir()
			require.NoError(t, unpackIn(t, dir, name, data), "%s as %s", kind, name)
			requireApp(t, dir, kind)
			for _, file := range []string{"app", "app/a"} {
				info, err := os.Stat(filepath.Join(dir, file))
				require.NoError(t, err)
				require.Equal(t, longAgo.Unix(), info.ModTime().Unix(), "%s: %s", kind, file)
			}
			to, _ := os.Readlink(dir + "/app/sh")
			require.Equal(t, "/bin/sh", to)
		}
	}
	dir := t.TempDir()
	require.NoError(t, unpackIn(t, dir, "x.jar", zipOf(t, app)))
	require.NoDirExists(t, dir+"/app")
	require.ErrorIs(t, unpackIn(t, dir, "x.tgz", []byte("<html>Please log in</html>")), errNoArchive)
	require.Error(t, unpackIn(t, dir, "x.tgz", nil))
}

// An archive that is cut off, or has a wrong byte, is never used with a wrong or missing part.
func TestDamagedArchives(t *testing.T) {
	random, dir := rand.New(rand.NewPCG(long.Seed(t), 2)), t.TempDir()
	all := archives(t)
	for _, kind := range []string{"tar", "gz", "xz", "zst", "gz twice", "gz in parts"} {
		data := all[kind]
		for range long.Or(t, 150, 20) {
			at := random.IntN(len(data))
			damaged := [][]byte{data[:at]}
			if kind != "tar" { // it has no checksum of the content
				damaged = append(damaged, bytes.Clone(data))
				damaged[1][at] ^= 1 << random.IntN(8)
			}
			for _, bad := range damaged {
				require.NoError(t, os.RemoveAll(dir+"/app"))
				if unpackIn(t, dir, "x.tgz", bad) == nil {
					requireApp(t, dir, fmt.Sprint(kind, " damaged at ", at))
				}
			}
		}
	}
	for _, kind := range []string{"gz", "xz", "zst"} {
		data := compressed(t, kind, bytes.Repeat([]byte("line\n"), 500))
		for at := range data {
			require.Error(t, unpackIn(t, dir, "text."+kind, data[:at]), "%s cut at %d", kind, at)
		}
		require.NoError(t, unpackIn(t, dir, "text."+kind, data))
	}
}

// A download has the server's bytes. A login goes to its own server only, and no error shows it.
func TestDownloads(t *testing.T) {
	archive := archives(t)["gz"]
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "sent: ", r.Header.Get("Authorization"), r.Referer())
	}))
	defer other.Close()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch _, password, _ := r.BasicAuth(); {
		case password != "se@cret":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "http://"+r.Host+"/here", http.StatusFound)
		case r.URL.Path == "/away":
			http.Redirect(w, r, other.URL, http.StatusFound)
		case r.URL.Path == "/loop":
			http.Redirect(w, r, r.URL.String(), http.StatusFound)
		default:
			w.Header().Set("Content-Encoding", "gzip")
			_, _ = w.Write(archive)
		}
	}))
	defer web.Close()
	host, dir := strings.TrimPrefix(web.URL, "http://"), t.TempDir()
	fetch := func(uri string) error {
		return new(Launcher).fetch(t.Context(), reaper.Command{Dir: dir}, []msg.URI{{Value: uri}})
	}
	for name, want := range map[string]string{"moved": string(archive), "away": "sent: "} {
		require.NoError(t, fetch("http://u:se%40cret@"+host+"/"+name+"?sig=secret"))
		got, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
	for _, uri := range []string{"http://u:secret@HOST/a", "http://secret@HOST/a", "http://HOST/a?sig=secret", "http://u:se%40cret@HOST/loop?secret",
		"http://u:secret/x@HOST/a", "http://u:secret#x@HOST/a", "http://u:secret%@HOST/a", "ftp://u:secret@HOST/a", "http://u:secret@HOST", "https://u:secret@HOST/a",
		"http://HOST/a?to=a@b&sig=secret", "u:secret@HOST/a", "http:/u:secret@HOST/a"} {
		err := fetch(strings.Replace(uri, "HOST", host, 1))
		require.ErrorIs(t, err, ErrCommand, uri)
		require.NotContains(t, err.Error(), "cret", uri)
	}
}

func TestZipsOfOtherSystems(t *testing.T) {
	const (
		windows, unix, os2 = 0 << 8, 3 << 8, 6 << 8
		readOnly, folder   = 0x01, 0x10
	)

	for _, c := range []struct {
		name       string
		system     uint16
		attributes uint32
		wantName   string
		wantMode   fs.FileMode
	}{
		{`app\conf\site.ini`, windows, 0, "app/conf/site.ini", 0o644},
		{`app\一覧表.csv`, windows, 0, "app/一覧表.csv", 0o644},
		{`app\empty\`, windows, 0, "app/empty", fs.ModeDir | 0o755},
		{`\absolute`, windows, 0, "absolute", 0o644},
		{`units/my\x2ddata.mount`, windows, 0, `units/my\x2ddata.mount`, 0o644},
		{"META-INF/", windows, 0, "META-INF", fs.ModeDir | 0o755},
		{"folder", windows, folder, "folder", fs.ModeDir | 0o755},
		{"read-only", windows, readOnly, "read-only", 0o444},
		{"plain", os2, 0, "plain", 0o644},
		{"no-mode", unix, 0, "no-mode", 0o644},
		{`a\b`, unix, 0o100775 << 16, `a\b`, 0o775},
		{"-", unix, 0o010600 << 16, "-", 0o600}, // a pipe
	} {
		dir := t.TempDir()
		archive := emptyZipOf(t, zip.FileHeader{Name: c.name, CreatorVersion: c.system, ExternalAttrs: c.attributes})
		require.NoError(t, unpackIn(t, dir, "x.zip", archive), c.name)

		info, err := os.Lstat(filepath.Join(dir, c.wantName))
		require.NoError(t, err)
		if c.wantMode.IsDir() { // the umask may have removed permissions
			require.True(t, info.IsDir(), c.name)
			require.Zero(t, info.Mode().Perm()&^c.wantMode, c.name)
		} else {
			require.Equal(t, c.wantMode, info.Mode(), c.name)
		}
	}
}

// The test writes no file, because macOS refuses such a name.
func TestZippedNameInShiftJISStaysWhole(t *testing.T) {
	const name = "\x88\xea\x97\x97\x95\x5c.csv" // 一覧表.csv
	require.Equal(t, name, zippedName(&zip.File{FileHeader: zip.FileHeader{Name: name}}))
}

func TestBackslashesDoNotLeaveTheSandbox(t *testing.T) {
	top := t.TempDir()
	box := filepath.Join(top, "box")
	require.NoError(t, os.Mkdir(box, 0o755))
	require.NoError(t, os.Symlink(top, filepath.Join(box, "volume")))
	before := describe(t, top, box)

	for _, name := range []string{`..\outside`, `..\outside\`, `\..\outside`, `a\..\..\outside`, `volume\outside`} {
		require.Error(t, unpackIn(t, box, "x.zip", emptyZipOf(t, zip.FileHeader{Name: name})), name)
		require.Equal(t, before, describe(t, top, box), name)
	}
}

func TestDownloadAcceptsAnyType(t *testing.T) {
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Accept") != "*/*":
			w.WriteHeader(http.StatusNotAcceptable)
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/here", http.StatusFound)
		}
	}))
	defer web.Close()

	uris := []msg.URI{{Value: web.URL + "/moved"}}
	require.NoError(t, new(Launcher).fetch(t.Context(), reaper.Command{Dir: t.TempDir()}, uris))
}
