package cgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The directories of a group and of those above it, as far as its mount shows them.
func TestUpwards(t *testing.T) {
	for _, c := range []struct {
		point, root, group string
		want               []string
	}{
		{"/sys/fs/cgroup", "/", "/", []string{"sys/fs/cgroup"}},
		{"/sys/fs/cgroup", "/", "/a/b", []string{"sys/fs/cgroup/a/b", "sys/fs/cgroup/a", "sys/fs/cgroup"}},
		{"/cg", "/docker/x", "/docker/x", []string{"cg"}},
		{"/cg", "/docker/x", "/docker/x/y", []string{"cg/y", "cg"}},
		{"/cg", "/docker/x", "/docker/xy", []string{"cg"}}, // another group
		{"/cg", "/", "/../../up", []string{"cg"}},          // outside of the namespace: /up is another group
		{"/cg", "/", "/a/../b", []string{"cg"}},
		{"/cg", "/..", "/../b", []string{"cg/b", "cg"}},
		{"/cg", "/..", "/b", []string{"cg"}},
		{"/cg", "/", "/..a", []string{"cg/..a", "cg"}},
		{"/", "/", "/a", []string{"a", "."}},
	} {
		require.Equal(t, c.want, mount{c.point, c.root}.upwards(c.group), "%v", c)
	}
}

// Only three octal digits behind a backslash are an escape.
func TestUnescapeMount(t *testing.T) {
	require.Equal(t, `two words`, UnescapeMount(`two\040words`))
	require.Equal(t, `a\9bc\04`, UnescapeMount(`a\9bc\04`), "not an escape")
	require.Equal(t, `\777`, UnescapeMount(`\777`), "no byte")
}
