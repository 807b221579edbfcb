package mesosv1

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
)

// Peloton and AliECS build the path of a sandbox themselves, with slaves/AGENT after the work directory.
func TestPathOfMesosIsJudgedLikeTheShortOne(t *testing.T) {
	const otherRun = "/frameworks/F2/executors/t2/runs/c2/"
	const likeMesos = "slaves/S0/frameworks/file" // a task may use these names, too

	workDir, dir := sandbox(t)
	for file, text := range map[string]string{filepath.Join(workDir, otherRun, "stdout"): "secret", filepath.Join(dir, likeMesos): "own"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}

	api := AgentAPI{Files: Sandboxes{WorkDir: workDir}, Authorize: func(r master.Request) error {
		if r.Framework != "F1" {
			return errors.New("not yours")
		}
		return nil
	}}
	get := func(route, path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		api.ServeHTTP(w, httptest.NewRequest(http.MethodGet, route+"?path="+url.QueryEscape(path), nil))
		return w
	}

	top := filepath.ToSlash(workDir)
	for _, prefix := range []string{"", top, top + "/slaves/S0", top + "/slaves/frameworks", top + "/slaves/.."} {
		require.Equal(t, "hello\n", get("/files/download", prefix+runPath+"stdout").Body.String(), prefix)
		require.Equal(t, "own", get("/files/download", prefix+runPath+likeMesos).Body.String(), prefix)

		require.Equal(t, http.StatusForbidden, get("/files/download", prefix+otherRun+"stdout").Code, prefix)
		require.Equal(t, http.StatusBadRequest, get("/files/download", prefix+runPath+"../../../../../.."+otherRun+"stdout").Code, prefix)
		require.Equal(t, http.StatusBadRequest, get("/files/download", prefix+"/secret").Code, prefix)
	}

	listing := get("/files/browse", top+"/slaves/S0"+runPath).Body.String()
	require.Contains(t, listing, top+"/slaves/S0"+runPath+"stdout", "clients pass these paths on")
}
