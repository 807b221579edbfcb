package usertext

import "strings"

// FirstWord returns the part of a program's name that others may read. By mistake, users give a whole shell line as the program, or
// TOKEN=VALUE, or a URL with a login or a query. A secret then follows the first word.
func FirstWord(program string) string {
	separators := " \t\r\n=?"
	if mayHaveLogin := strings.Contains(program, "@"); mayHaveLogin {
		separators += ":"
	}

	if end := strings.IndexAny(program, separators); end >= 0 {
		return program[:end]
	}
	return program
}
