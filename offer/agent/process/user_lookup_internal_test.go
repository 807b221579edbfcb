//go:build unix

package process

import (
	"os"
	"os/user"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUsersOfADirectory(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for name, script := range map[string]string{
		"getent": `case $2 in ann@uni.edu | 987654 | -s) echo 'ann@uni.edu:*:987654:50:Ann:/home/a n:/bin/sh' ;;
			odd@) echo odd ;; down@) exit 1 ;; *) exit 2 ;; esac`,
		"id": `test "$3" = ann@uni.edu && echo 50 60`,
	} {
		require.NoError(t, os.WriteFile(dir+"/"+name, []byte("#!/bin/sh\n"+script), 0o700))
	}
	ann := &user.User{Username: "ann@uni.edu", Uid: "987654", Gid: "50", HomeDir: "/home/a n"}
	for _, name := range []string{ann.Username, ann.Uid} {
		u, err := lookupUser(name)
		require.NoError(t, err)
		require.Equal(t, ann, u)
	}
	for name, why := range map[string]string{"bob@uni.edu": "unknown", "-s": "unknown", "odd@": "1 fields", "down@": "status 1"} {
		_, err := lookupUser(name)
		require.ErrorContains(t, err, why)
	}
	groups, err := groupsOf(ann)
	require.NoError(t, err)
	require.Equal(t, []string{"50", "60"}, groups)
	_, err = groupsOf(&user.User{Username: "root", Gid: "0"})
	require.Error(t, err, "a command must not run with only some of its groups")
}
