package mesosv1

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A tail reads each file to its end, whenever the files are rotated, and tells if it came too late.
func TestTail(t *testing.T) {
	for name, c := range map[string]struct {
		steps string // "+TEXT" is written, "rotate" and "empty" happen to the file, "read" reads all there is
		want  string
		lost  bool
	}{
		"never":              {"+a read +b +c read", "abc", false},
		"read before":        {"+a read rotate +b read", "ab", false},
		"partly read":        {"+a read +b rotate +c read", "abc", false},
		"larger than before": {"+a read +b rotate +cdefg read", "abcdefg", false},
		"alike":              {"+aaa read +aa rotate +a read +aaaa read rotate +aa read", "aaaaaaaaaaaa", false},
		"many times":         {"+a read +b rotate +c read +d rotate read +e rotate +f read", "abcdef", false},
		"new file is empty":  {"+a read +b rotate read +c read", "abc", false},
		"before the start":   {"+a rotate +b read", "ab", false},
		"too late":           {"+a read +b rotate +c rotate +d read", "acd", true},
		"emptied":            {"+abc read empty +d read", "abcd", false},
		"emptied later":      {"+a read rotate +bcd read empty +e read", "abcde", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "frameworks/F/executors/E/runs/C/stdout")
			require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
			s := httptest.NewServer(AgentAPI{Files: Sandboxes{WorkDir: dir}})
			defer s.Close()
			from, got := tail{agent: &AgentClient{URL: s.URL}, name: "/frameworks/F/executors/E/runs/latest/stdout"}, ""
			for _, step := range strings.Fields(c.steps) {
				switch step {
				case "rotate":
					require.NoError(t, os.Rename(file, file+".1"))
					require.NoError(t, os.WriteFile(file, nil, 0o600))
				case "empty":
					require.NoError(t, os.Truncate(file, 0))
				case "read":
					for {
						data, err := from.next(t.Context())
						require.NoError(t, err)
						if len(data) == 0 {
							break
						}
						got += string(data)
					}
				default:
					f, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
					require.NoError(t, err)
					_, err = f.WriteString(step[1:])
					require.NoError(t, err)
					require.NoError(t, f.Close())
				}
			}
			require.Equal(t, c.want, got)
			require.Equal(t, c.lost, from.lost)
		})
	}
}
