package keep

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachRuleIsOneFunction(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	functions := map[string]int{}
	for _, name := range files {
		for _, f := range regexp.MustCompile(`\nfunc (?:\(.*?\) )?(\w+)`).FindAllStringSubmatch(read(name), -1) {
			functions[f[1]]++
		}
	}
	rules := regexp.MustCompile(`//\t  (\w+)`).FindAllStringSubmatch(read("doc.go"), -1)
	require.NotEmpty(t, rules)
	for _, rule := range rules {
		require.Equal(t, 1, functions[rule[1]], "doc.go names %s", rule[1])
	}
}
