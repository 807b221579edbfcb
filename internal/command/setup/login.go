package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// A Login is the file of a user: all that a client needs.
type Login struct {
	Masters        string // as for --master
	User, Password string
	Authority      []byte // in PEM; nil: the authorities of the system
}

// format writes the authority as plain PEM, so that the file also serves curl --cacert.
func (l Login) format() []byte {
	return fmt.Appendf(nil, `# Your login for a Proffer cluster. Keep it secret, at ~/.config/proffer/config.
master = %s
user = %s
password = %s

%s`, l.Masters, l.User, l.Password, l.Authority)
}

// ReadLogin reads the file of a user. Errors never show the password.
func ReadLogin(file string) (Login, error) {
	text, err := cli.ReadFile(file)
	if err != nil {
		return Login{}, err
	}
	l, err := parseLogin(text)
	if err != nil {
		return l, fmt.Errorf("%s: %w", file, err)
	}
	return l, nil
}

func parseLogin(text []byte) (l Login, err error) {
	lines, err := cli.Lines(text)
	if err != nil {
		return l, errors.New("it is not text in UTF-8") // err may quote a part of the password
	}
	fields, inPEM := map[string]*string{"master": &l.Masters, "user": &l.User, "password": &l.Password}, false
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if inPEM || strings.HasPrefix(line, "-----BEGIN ") {
			l.Authority, inPEM = append(l.Authority, line+"\n"...), !strings.HasPrefix(line, "-----END ")
			continue
		}
		switch name, value, err := cli.ReadSetting(line); {
		case name == "" && err == nil:
		case err != nil || value == nil || fields[name] == nil || *fields[name] != "":
			return Login{}, fmt.Errorf("line %d: want master, user or password, each once, as in: user = NAME", i+1)
		default:
			*fields[name] = *value
		}
	}
	if slices.Contains([]string{l.Masters, l.User, l.Password}, "") {
		return Login{}, errors.New("it must have a master, a user and a password")
	}
	return l, nil
}
