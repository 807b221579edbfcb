package serve

import (
	"bytes"
	"io"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAdviceForFlagsOfMesosNamesRealFlags(t *testing.T) {
	var help bytes.Buffer
	for _, name := range []string{"master", "agent"} {
		run([]string{name, "-h"}, nil, &help, io.Discard)
	}
	for _, cure := range mesosCures {
		for _, name := range regexp.MustCompile(`--[a-z-]+`).FindAllString(cure, -1) {
			require.Regexp(t, `(?m)^  `+name+`\s`, help.String(), cure)
		}
	}
}
