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

func TestFindTakesTheFirstMountThatHasTheGroup(t *testing.T) {
	const mountinfo = "1 0 0:1 /other /first rw - cgroup2 none rw\n" +
		"2 0 0:1 /pod /second rw - cgroup2 none rw\n" +
		"3 0 0:1 /pod/app /third rw - cgroup2 none rw\n"

	for group, want := range map[string][]string{"/pod/app": {"second/app", "second"}, "/elsewhere": {"first"}} {
		dirs, err := Find("0::"+group+"\n", mountinfo)
		require.NoError(t, err)
		require.Equal(t, want, dirs[""])
	}
}
