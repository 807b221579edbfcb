package mutant

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
)

// writeOverlay writes files into dir, and returns a flag for the go command that puts them in place of those below root. An empty file
// is left out.
func writeOverlay(dir, root string, changed map[string]string) (flag string, err error) {
	root, err = filepath.Abs(root)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, content := range changed {
		instead := ""
		if content != "" {
			instead = filepath.Join(dir, strconv.Itoa(len(replace))+"-"+filepath.Base(name))
			if err := os.WriteFile(instead, []byte(content), 0o600); err != nil {
				return "", err
			}
		}
		replace[filepath.Join(root, name)] = instead
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return "-overlay=" + file, os.WriteFile(file, overlay, 0o600)
}
