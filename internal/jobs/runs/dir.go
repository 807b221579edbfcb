package runs

import (
	"path/filepath"

	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// spareRoom is the part of the disk that the store keeps for the results of accepted runs. A new run needs as much free room again.
const spareRoom = 4 << 20

// Dir returns the directory of the runs, below that of a registry. Releases without runs ignore it.
func Dir(registryDir string) string { return filepath.Join(registryDir, "runs") }

// StoreOptions are the options for the filestore in Dir.
func StoreOptions() []filestore.Option {
	return []filestore.Option{filestore.Kind("runs"), filestore.Reserve(spareRoom)}
}

// UseDir lets the Host keep its runs below the directory of a registry.
func (h *Host) UseDir(registryDir string) {
	dir := Dir(registryDir)
	h.OpenStore = func() (registry.Store, error) { return filestore.Open(dir, StoreOptions()...) }
	h.Full = func(bytes int) bool {
		space := dirs.SpaceOf(dir)
		return space.Bytes > 0 && space.FreeBytes < uint64(bytes)+spareRoom
	}
}
