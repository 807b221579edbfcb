//go:build linux

package tooltest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// tinyLayer returns the files of an image with only BusyBox, as a tar archive.
func tinyLayer(t *testing.T) []byte {
	debian(t, "busybox-static")
	busybox, err := os.ReadFile("/bin/busybox")
	require.NoError(t, err)
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	add := func(h tar.Header, content string) {
		h.Mode, h.Size = 0o755, int64(len(content))
		require.NoError(t, w.WriteHeader(&h))
		_, err := w.Write([]byte(content))
		require.NoError(t, err)
	}
	for name := range strings.FieldsSeq("bin/ dev/ etc/ proc/ sys/ tmp/") {
		add(tar.Header{Name: name, Typeflag: tar.TypeDir}, "")
	}
	for name, content := range map[string]string{"bin/busybox": string(busybox), "etc/image": "tiny\n", "etc/passwd": "root:x:0:0::/:/bin/sh\n", "etc/group": "root:x:0:\n"} {
		add(tar.Header{Name: name}, content)
	}
	for name := range strings.FieldsSeq("sh cat echo env id ls sleep touch true") {
		add(tar.Header{Name: "bin/" + name, Typeflag: tar.TypeSymlink, Linkname: "busybox"}, "")
	}
	require.NoError(t, w.Close())
	return layer.Bytes()
}

// startRegistry serves that image on loopback, as HOST/tiny:1. The layer of HOST/stuck:1 never arrives; stuck is told of each request for it.
func startRegistry(t *testing.T) (host string, stuck <-chan struct{}) {
	digest := func(b []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(b)) }
	layer := tinyLayer(t)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(layer)
	require.NoError(t, err)
	require.NoError(t, z.Close())
	config := fmt.Appendf(nil, `{"architecture":%q,"os":"linux","rootfs":{"type":"layers","diff_ids":[%q]},"config":{"Entrypoint":["/bin/echo","entry"],
		"Cmd":["default"],"Env":["PATH=/bin:/of/image","COLOR=of-image","SIZE=of-image"]}}`, runtime.GOARCH, digest(layer))
	const kind = "application/vnd.oci.image."
	manifest := fmt.Appendf(nil, `{"schemaVersion":2,"mediaType":"%smanifest.v1+json","config":{"mediaType":"%[1]sconfig.v1+json","digest":%q,"size":%d},
		"layers":[{"mediaType":"%[1]slayer.v1.tar+gzip","digest":%[4]q,"size":%d}]}`, kind, digest(config), len(config), digest(packed.Bytes()), packed.Len())
	files := map[string][]byte{"manifests/1": manifest, "manifests/" + digest(manifest): manifest, "blobs/" + digest(config): config,
		"blobs/" + digest(packed.Bytes()): packed.Bytes()}
	asked := make(chan struct{}, 100)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch name, file, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v2/"), "/"); {
		case name == "":
		case name != "tiny" && name != "stuck" || files[file] == nil:
			http.Error(w, `{"errors":[{"code":"NAME_UNKNOWN","message":"no such image here"}]}`, http.StatusNotFound)
		case name == "stuck" && len(files[file]) == packed.Len():
			asked <- struct{}{}
			<-r.Context().Done()
		default:
			w.Header().Set("Content-Type", kind+"manifest.v1+json")
			w.Header().Set("Content-Length", fmt.Sprint(len(files[file])))
			w.Header().Set("Docker-Content-Digest", digest(files[file]))
			_, _ = w.Write(files[file])
		}
	}))
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return s.Listener.Addr().String(), asked
}
