package replicas_test

import (
	"bytes"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework/replicas"
)

const someVolume = "db-0-1-0123abcd"

func TestOpenLogsANewServiceAndKeepsItsPath(t *testing.T) {
	var logged bytes.Buffer
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)

	cfg := database(1)
	cfg.Save = nil
	t.Chdir(t.TempDir())
	file := must(filepath.Abs("db.json"))

	service := must(replicas.Open("db.json", cfg))
	require.Contains(t, logged.String(), "a new service starts")
	require.Contains(t, logged.String(), filepath.Base(filepath.Dir(file)))

	t.Chdir(t.TempDir())
	require.NoError(t, service.Update(cfg))
	require.NoError(t, service.Adopt(someVolume, "a1"))

	logged.Reset()
	require.Equal(t, someVolume, must(replicas.Open(file, cfg)).Status().Replicas[0].Volume)
	require.Empty(t, logged.String())
}

func TestOpenNeverTakesABadFileForANewService(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "empty"), nil, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "text"), []byte("{}"), 0o600))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "folder"), 0o700))

	causes := map[string]string{"empty": "is empty", "text": "damaged", "folder": "folder", "unmounted/db.json": "mount its directory"}
	if os.Symlink("unmounted/db.json", filepath.Join(dir, "link")) == nil {
		causes["link"] = "unmounted"
	}

	for name, cause := range causes {
		file := filepath.Join(dir, name)
		_, err := replicas.Open(file, database(1))
		require.ErrorContains(t, err, cause)
		require.ErrorContains(t, err, filepath.Base(file))
	}
}

func TestSaveKeepsTheLinkAndTheMode(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it needs symbolic links and modes")
	}

	target, link := filepath.Join(t.TempDir(), "db.json"), filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.WriteFile(target, must(os.ReadFile("testdata/format1.json")), 0o600))
	require.NoError(t, os.Chmod(target, 0o640))
	require.NoError(t, os.Symlink(target, link))

	require.NoError(t, must(replicas.Open(link, database(1))).Adopt(someVolume, "a1"))
	require.Contains(t, string(must(os.ReadFile(target))), someVolume)
	require.EqualValues(t, 0o640, must(os.Stat(target)).Mode().Perm())
}
