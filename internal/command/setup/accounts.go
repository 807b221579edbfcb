package setup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
)

// This file has the format of the masters' file of users. A line has at least three words, so no reader of passwords accepts it.

const (
	hashPrefix  = "sha256:"
	accountForm = "user NAME sha256:HEX [ROLE…], or agent NAME sha256:HEX"
)

func (s *state) accounts() []byte {
	text := []byte("# proffer user and proffer init write this file. Lines: " + accountForm + "\n")
	for _, u := range s.Users {
		text = fmt.Append(text, "user ", u.Name, " ", u.Hash)
		for _, r := range u.Roles {
			text = append(text, " "+r...)
		}
		text = append(text, '\n')
	}
	for _, a := range s.Agents {
		text = fmt.Appendln(text, "agent", a.principal(), a.Hash)
	}
	return text
}

var accountLine = regexp.MustCompile(`^\s*(user|agent)\s+\S+\s+` + hashPrefix)

// ParseAccounts reads a file of users. It returns nil and no error if the text is in another format. Errors quote no hash.
func ParseAccounts(text []byte) (all []daemon.Account, err error) {
	lines, _ := cli.Lines(text) // the reader of the other format reports the error
	ours := false
	for _, line := range lines {
		ours = ours || accountLine.MatchString(line)
	}
	if !ours {
		return nil, nil
	}
	for i, line := range lines {
		line = comment.ReplaceAllString(line, "")
		if strings.TrimSpace(line) == "" {
			continue
		}
		a, err := parseAccount(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		all = append(all, a)
	}
	return all, nil
}

var comment = regexp.MustCompile(`(^|\s)#.*`)

func parseAccount(line string) (a daemon.Account, err error) {
	words := strings.Fields(line)
	if !accountLine.MatchString(line) || words[0] == "agent" && len(words) > 3 {
		return a, fmt.Errorf("want %s; a file with hashes can have no passwords", accountForm)
	}
	hash, err := hex.DecodeString(strings.TrimPrefix(words[2], hashPrefix))
	if err != nil || len(hash) != sha256.Size {
		return a, fmt.Errorf("want 64 hexadecimal digits after %s", hashPrefix)
	}
	a = daemon.Account{Principal: words[1], SHA256: [sha256.Size]byte(hash), Agent: words[0] == "agent"}
	for _, word := range words[3:] {
		r, err := role.Parse(word)
		if err != nil {
			return a, err
		}
		a.Roles = append(a.Roles, r)
	}
	return a, nil
}
