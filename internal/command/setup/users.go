package setup

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/role"
)

// A User is a user of a folder's cluster.
type User struct {
	Name  string      `json:"name"`
	Hash  string      `json:"hash"` // of the password
	Admin bool        `json:"admin,omitempty"`
	Roles []role.Name `json:"roles,omitempty"`
}

var userName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.@-]{0,127}$`)

// CheckName returns an error if a user cannot have a name.
func CheckName(name string) error {
	if !userName.MatchString(name) {
		return fmt.Errorf("%.80q is not the name of a Unix user; want a letter, and then up to 127 letters, digits or _.@-", name)
	}
	if strings.HasPrefix(name, agentPrefix) {
		return fmt.Errorf("%q: names that begin with %s are for agents", name, agentPrefix)
	}
	return nil
}

func (s *state) user(name string) *User {
	if i := slices.IndexFunc(s.Users, func(u User) bool { return u.Name == name }); i >= 0 {
		return &s.Users[i]
	}
	return nil
}

func (s *state) admins() (names []string) {
	for _, u := range s.Users {
		if u.Admin {
			names = append(names, u.Name)
		}
	}
	return names
}

func (s *state) newLogin(name string, authority []byte) (file string, _ Login) {
	return "users/" + name, Login{Masters: s.masterURLs(), User: name, Password: rand.Text(), Authority: authority}
}

// addUser adds a user, and plans the user's file. That file is the only place of the password.
func (f *folder) addUser(name string, authority []byte) {
	f.fail(CheckName(name))
	file, login := f.newLogin(name, authority)
	if old := f.read(file); old == nil {
		f.write(file, login.format(), private)
	} else if left, _ := parseLogin(old); left.User == name && len(left.Password) == len(login.Password) && left.Masters == login.Masters {
		login = left // an interrupted command has written it
	} else {
		f.fail(fmt.Errorf("%s exists already; move it away", f.path(file)))
	}
	f.Users = append(f.Users, User{Name: name, Hash: hashOf([]byte(login.Password))})
	f.UserFiles = append(f.UserFiles, f.path(file))
}

// changeUsers is change for a folder that must exist. It needs no key of an authority.
func changeUsers(dir string, plan func(*folder) error) (Result, error) {
	return change(dir, time.Time{}, func(f *folder) error {
		if !f.finished {
			return errNoFolder(dir)
		}
		return plan(f)
	})
}

// AddUser adds a user, or gives more roles to one.
func AddUser(dir, name string, roles []role.Name) (Result, error) {
	return changeUsers(dir, func(f *folder) error {
		if f.user(name) == nil {
			f.keep("ca.pem")
			f.addUser(name, f.read("ca.pem"))
		} else if len(roles) == 0 {
			return fmt.Errorf("%s is a user already. Add roles with --role, or replace the password with proffer user password", name)
		}
		u := f.user(name)
		u.Roles = slices.Compact(slices.Sorted(slices.Values(append(u.Roles, roles...))))
		return nil
	})
}

// ReplacePassword gives a user a new password and a new file.
func ReplacePassword(dir, name string) (Result, error) {
	return changeUsers(dir, func(f *folder) error {
		if f.user(name) == nil {
			return errNoUser(name)
		}
		f.keep("ca.pem")
		file, login := f.newLogin(name, f.read("ca.pem"))
		f.write(file, login.format(), private)
		f.user(name).Hash, f.UserFiles = hashOf([]byte(login.Password)), []string{f.path(file)}
		return nil
	})
}

func errNoUser(name string) error {
	return fmt.Errorf("%.80q is not a user; proffer user list names them", name)
}

// RemoveUser removes a user and the user's file.
func RemoveUser(dir, name string) (Result, error) {
	return changeUsers(dir, func(f *folder) error {
		switch {
		case f.user(name) == nil:
			return errNoUser(name)
		case slices.Equal(f.admins(), []string{name}):
			return fmt.Errorf("%s is the only admin; first add another one with proffer init --admin", name)
		}
		if roles := f.user(name).Roles; len(roles) > 0 {
			f.warn("%s has lost the roles %v. If you add the user again, name them with --role", name, roles)
		}
		f.Users = slices.DeleteFunc(f.Users, func(u User) bool { return u.Name == name })
		if f.read("users/"+name) != nil {
			f.write("users/"+name, nil, private)
		}
		return nil
	})
}

// Users returns the users of a folder. It warns of machines that may have other admins.
func Users(dir string) (_ []User, warnings []string, _ error) {
	s, err := readState(dir)
	if err == nil && s.Masters == nil {
		err = errNoFolder(dir)
	}
	if err != nil {
		return nil, nil, err
	}
	f := &folder{state: s, dir: dir}
	f.warnOfOtherAdmins()
	return s.Users, f.Warnings, f.failed
}
