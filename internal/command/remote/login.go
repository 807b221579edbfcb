package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/command/setup"
)

// LoginFile is where a user keeps the file of proffer user add, below the home directory.
const LoginFile = ".config/proffer/config"

// userLogin is the user's file. Its password goes to no other server than its masters.
type userLogin struct {
	setup.Login
	masters []*url.URL
}

// readLogin returns the user's file, or nil if there is none or PROFFER_MASTER is empty.
func readLogin() (*userLogin, error) {
	home, err := os.UserHomeDir()
	if master, set := os.LookupEnv(cli.Variable("master")); err != nil || set && master == "" {
		return nil, nil
	}
	file := filepath.Join(home, filepath.FromSlash(LoginFile))
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, fs.ErrPermission) {
		return nil, nil // after su or in a service, HOME may be another user's
	}
	var l userLogin
	if l.Login, err = setup.ReadLogin(file); err == nil {
		if l.masters, _, err = ReadMasters(l.Masters, ""); err != nil || slices.ContainsFunc(l.masters, isPlain) {
			err = fmt.Errorf("%s: master: want https://HOST:PORT, or several between commas", file)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%w. Ask your admin for a new file, or set PROFFER_MASTER= to ignore it", err)
	}
	return &l, nil
}

func isPlain(u *url.URL) bool { return u.Scheme != "https" }

// names reports whether the file names the servers of all these URLs.
func (l *userLogin) names(urls ...*url.URL) bool {
	for _, u := range urls {
		if !slices.ContainsFunc(l.masters, func(m *url.URL) bool { return m.Scheme == u.Scheme && strings.EqualFold(m.Host, u.Host) }) {
			return false
		}
	}
	return true
}
