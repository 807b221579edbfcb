package mountinfo_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/mountinfo"
)

func TestParse(t *testing.T) {
	const text = `1 0 0:1 /a\040b /c\134040\9 rw shared:1 - cgroup x rw,memory` + "\n" +
		"short - cgroup2\n" +
		"2 1 0:2 / /no\u00a0break rw - tmpfs  rw\n" // the source is empty

	require.Equal(t, []mountinfo.Mount{
		{Root: "/a b", Point: `/c\040\9`, Type: "cgroup", Options: "rw,memory"},
		{Root: "/", Point: "/no\u00a0break", Type: "tmpfs", Options: "rw"},
	}, mountinfo.Parse(text))
}
