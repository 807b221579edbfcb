package mesosv1

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// ErrCredentials means that a file of credentials is invalid. The errors that wrap it never show a secret.
var ErrCredentials = errors.New("bad credentials")

// Credential is a principal and the secret that proves it. It never prints its secret.
type Credential struct {
	Principal string `json:"principal"`
	Secret    string `json:"secret"`
}

// Format writes only the principal, for every verb.
func (c Credential) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "%q (secret not shown)", c.Principal) }

const (
	maxCredentialsFile = 1 << 20
	credentialsForm    = `want {"credentials":[{"principal":"NAME","secret":"SECRET"}]}`
)

// ReadCredentials reads a file in one of Mesos's formats: JSON with a list or with one credential, or text with a principal and its secret
// on each line. Lines that begin with #, // or ; are comments. The error wraps ErrCredentials.
func ReadCredentials(file string) ([]Credential, error) {
	f, err := os.Open(file)
	switch {
	case err != nil && strings.ContainsAny(file, "{\n "):
		// The error does not show the name, because it may be a secret.
		return nil, fmt.Errorf("%w: there is no such file; give the path of a file, not its content", ErrCredentials)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrCredentials, err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxCredentialsFile+1))
	if err == nil && len(data) > maxCredentialsFile {
		err = fmt.Errorf("it has more than %d bytes", maxCredentialsFile)
	}
	var list []Credential
	if err == nil {
		list, err = ParseCredentials(data)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrCredentials, file, err)
	}
	return list, nil
}

// ParseCredentials is ReadCredentials for the text of a file. If the text has no credential, it returns an error.
func ParseCredentials(data []byte) ([]Credential, error) {
	data, err := usertext.Decode(data)
	if err != nil {
		return nil, errors.New("it is not text in UTF-8; save it as UTF-8") // err may quote a part of a secret
	}
	data = withoutComments(data)
	var list []Credential
	if text := bytes.TrimSpace(data); len(text) > 0 && (text[0] == '{' || text[0] == '[') {
		list, err = credentialsFromJSON(text)
	} else {
		list, err = credentialsFromLines(string(data))
	}
	if err != nil {
		return nil, err
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("the file has no credentials; %s", credentialsForm)
	}
	seen := map[string]bool{}
	for i, c := range list {
		if err := c.check(); err != nil {
			return nil, fmt.Errorf("credential %d: %w", i+1, err)
		}
		if seen[c.Principal] {
			return nil, fmt.Errorf("credential %d: principal %q is there twice; remove one", i+1, c.Principal)
		}
		seen[c.Principal] = true
	}
	return list, nil
}

// withoutComments returns a text whose lines end with \n, and in which spaces replace comment lines.
func withoutComments(data []byte) (text []byte) {
	for line := range strings.Lines(strings.NewReplacer("\r\n", " \n", "\r", "\n").Replace(string(data))) {
		start := strings.TrimSpace(line)
		if strings.HasPrefix(start, "#") || strings.HasPrefix(start, "//") || strings.HasPrefix(start, ";") {
			line = strings.Repeat(" ", len(line)-1) + "\n"
		}
		text = append(text, line...)
	}
	return text
}

// credentialsFromJSON reads the JSON format. It hides the errors of encoding/json, because they may quote a part of a secret.
func credentialsFromJSON(data []byte) ([]Credential, error) {
	var file struct {
		Credentials []Credential `json:"credentials"`
		Credential
	}
	err := json.Unmarshal(data, &file)
	var syntax *json.SyntaxError
	switch {
	case errors.As(err, &syntax):
		return nil, fmt.Errorf("the JSON is invalid at byte %d; %s", syntax.Offset, credentialsForm)
	case err == nil && file.Credentials == nil && file.Principal != "":
		return []Credential{file.Credential}, nil
	case err != nil || file.Credentials == nil:
		return nil, fmt.Errorf("the JSON does not have the structure of a credentials file; %s", credentialsForm)
	}
	return file.Credentials, nil
}

func credentialsFromLines(text string) (list []Credential, err error) {
	n := 0
	for line := range strings.Lines(text) {
		n++
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
		case len(words) >= 2 && words[1] == "#":
			return nil, fmt.Errorf("line %d has a comment in the place of the secret; add the secret, or begin the line with #", n)
		case len(words) == 2 || len(words) > 2 && words[2] == "#":
			list = append(list, Credential{words[0], words[1]})
		case len(words) > 2 && strings.HasPrefix(words[2], "sha256:"):
			return nil, fmt.Errorf("line %d has the hash of a password, which logs nobody in; use a file with the password itself", n)
		default:
			return nil, fmt.Errorf("line %d: want a principal, a space and its secret, or a JSON file: %s", n, credentialsForm)
		}
	}
	return list, nil
}

func (c Credential) check() error {
	switch {
	case c.Principal == "":
		return errors.New(`its "principal" is missing`)
	case c.Secret == "":
		return fmt.Errorf(`the "secret" of principal %q is missing`, c.Principal)
	case strings.Contains(c.Principal, ":"):
		return fmt.Errorf("principal %q has a colon, which basic authentication cannot carry; choose another name", c.Principal)
	case strings.ContainsFunc(c.Secret, unicode.IsControl):
		return fmt.Errorf("the secret of principal %q has a control character, which basic authentication cannot carry", c.Principal)
	}
	if at, name := usertext.Invisible(c.Principal, ""); at >= 0 {
		return fmt.Errorf("principal %q has an invisible character, %s; remove it", c.Principal, name)
	}
	return nil
}
