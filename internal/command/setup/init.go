package setup

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/transport/mesosv1"
)

// The default ports.
const (
	MasterPort = 5050
	AgentPort  = 5051
	EtcdPort   = 2380
)

// An Address says where others reach a daemon.
type Address struct {
	Host string `json:"host"` // a name in lower case, or an IP address
	Port int    `json:"port"`
}

func (a Address) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// agent is an agent, with the hash of its password.
type agent struct {
	Address
	Hash string `json:"hash"`
	GPUs bool   `json:"gpus,omitempty"`
}

const agentPrefix = "agent@"

// principal returns the name with which an agent logs in. No user can have it.
func (a agent) principal() string { return agentPrefix + strings.ReplaceAll(a.Host, ":", "_") }

// hostName matches names whose last label is not a number, because that would be a mistyped IP address.
var hostName = regexp.MustCompile(`^([a-z0-9][a-z0-9_-]{0,62}\.){0,8}([0-9][0-9_-]{0,30})?[a-z][a-z0-9_-]{0,62}$`)

// ParseAddress reads HOST or HOST:PORT.
func ParseAddress(text string, defaultPort int) (Address, error) {
	a := Address{text, defaultPort}
	if host, port, err := net.SplitHostPort(text); err == nil {
		a.Host = host
		a.Port, _ = strconv.Atoi(port) // check refuses 0
	}
	a.Host = strings.ToLower(a.Host)
	if ip, err := netip.ParseAddr(strings.Trim(a.Host, "[]")); err == nil {
		a.Host = ip.Unmap().String()
	}
	if !a.valid() {
		return a, fmt.Errorf("%.80q: want HOST or HOST:PORT, with the name or IP address by which all others reach that machine", text)
	}
	return a, nil
}

func (a Address) valid() bool {
	ip, err := netip.ParseAddr(a.Host)
	return 0 < a.Port && a.Port < 1<<16 && (hostName.MatchString(a.Host) || err == nil && !ip.IsUnspecified() && ip.Zone() == "")
}

// check returns an error if the state describes no cluster that can work.
func (s *state) check() error {
	if n := len(s.Masters); n%2 == 0 {
		return fmt.Errorf("want one master, or three or five, not %d: more than half of them must run", n)
	}
	daemons, ports := map[[2]string]bool{}, map[Address]bool{}
	var failed error
	add := func(kind string, a Address) {
		switch {
		case !a.valid():
			failed = cmp.Or(failed, fmt.Errorf("%q is not an address for %s", a, kind))
		case daemons[[2]string{kind, a.Host}]:
			failed = cmp.Or(failed, fmt.Errorf("%s is named twice for %s; on one machine, use 127.0.0.1, 127.0.0.2 and so on", a.Host, kind))
		case ports[a]:
			failed = cmp.Or(failed, fmt.Errorf("two daemons would listen at %s; give %s another port", a, kind))
		}
		daemons[[2]string{kind, a.Host}], ports[a] = true, true
	}
	for _, m := range s.Masters {
		add("a master", m)
		if len(s.Masters) > 1 {
			add("etcd", Address{m.Host, s.EtcdPort})
		}
	}
	for _, a := range s.Agents {
		add("an agent", a.Address)
	}
	for _, u := range s.Users {
		failed = cmp.Or(failed, CheckName(u.Name))
	}
	return failed
}

// Options say what Init changes. A folder that exists needs none.
type Options struct {
	Masters, Agents []Address
	Remove          []Address // agents; only their hosts count
	Admins          []string
	EtcdPort        int  // 0: the default
	GPUs            bool // these Agents offer their gpus
	Renew           bool // also certificates that have more than half of their time left
}

// Init makes a folder, or adds to it. It also replaces missing files, and renews certificates.
func Init(dir string, o Options, now time.Time) (Result, error) {
	created, err := makeFolder(dir)
	if err != nil {
		return Result{}, err
	}
	r, err := change(dir, now, func(f *folder) error {
		if err := cmp.Or(f.removeAgents(o), f.addMachines(o)); err != nil {
			return err
		}
		authority := f.authority("ca")
		for _, name := range o.Admins {
			if f.user(name) == nil {
				f.addUser(name, authority.text)
			}
			f.user(name).Admin = true
		}
		if len(f.admins()) == 0 {
			return errors.New("name an admin with --admin NAME")
		}
		f.planSecrets(authority, o.Renew)
		return nil
	})
	if err != nil && created {
		_ = os.Remove(dir) // only if it is empty
	}
	return r, err
}

// ownEntry matches what an interrupted Init may have left.
var ownEntry = regexp.MustCompile(`^((etcd-)?ca(-key)?\.pem|ticket-key\.pem|machines|users|cluster\.lock|\.part-.*)$`)

// makeFolder creates dir if it is missing. It refuses one with other files.
func makeFolder(dir string) (created bool, err error) {
	if err := os.Mkdir(dir, 0o700); !errors.Is(err, fs.ErrExist) {
		return err == nil, err
	}
	entries, err := os.ReadDir(dir)
	isState := func(e fs.DirEntry) bool { return e.Name() == stateFile }
	isForeign := func(e fs.DirEntry) bool { return !ownEntry.MatchString(e.Name()) }
	if err == nil && !slices.ContainsFunc(entries, isState) && slices.ContainsFunc(entries, isForeign) {
		err = fmt.Errorf("%s has other files; name a new or empty folder", dir)
	}
	return false, err
}

// removeAgents removes agents with their files. A master on the same machine keeps its own.
func (f *folder) removeAgents(o Options) error {
	for _, gone := range o.Remove {
		sameHost := func(a Address) bool { return a.Host == gone.Host }
		i := slices.IndexFunc(f.Agents, func(a agent) bool { return sameHost(a.Address) })
		switch {
		case i < 0:
			return fmt.Errorf("%s is not an agent of %s; --remove takes only agents", gone.Host, f.dir)
		case slices.ContainsFunc(o.Agents, sameHost):
			return fmt.Errorf("%s is in both --remove and --agents; remove it first, and add it with a second command", gone.Host)
		}
		f.Agents = slices.Delete(f.Agents, i, i+1)
		names := []string{""} // the machine's whole folder
		if slices.ContainsFunc(f.Masters, sameHost) {
			names = []string{"agent.conf", "agent.pem", "agent-key.pem", "agent-password", "agent-ticket-issuer.pem", "proffer-agent.service"}
		}
		for _, name := range names {
			name = onMachine(gone.Host, name)
			f.write(name, nil, private)
			maps.DeleteFunc(f.Written, func(written, _ string) bool { return strings.HasPrefix(written, name) })
		}
	}
	return nil
}

func (f *folder) addMachines(o Options) error {
	if f.Masters == nil {
		f.Masters = o.Masters
		if len(f.Masters) > 1 {
			f.EtcdPort = cmp.Or(o.EtcdPort, EtcdPort)
		}
	}
	other := func(m Address) bool { return !slices.Contains(f.Masters, m) }
	switch {
	case f.Masters == nil:
		return errors.New("name the machine of the master with --master HOST")
	case o.EtcdPort != 0 && len(f.Masters) == 1:
		return errors.New("--etcd-port is for several masters")
	case o.Masters != nil && (len(o.Masters) != len(f.Masters) || slices.ContainsFunc(o.Masters, other)),
		o.EtcdPort != 0 && o.EtcdPort != f.EtcdPort:
		return fmt.Errorf("%s has the masters %s, and they cannot change. Leave out their flags, or make a new folder and move the data with "+
			"proffer backup", f.dir, f.masterURLs())
	}
	for _, a := range o.Agents {
		if i := slices.IndexFunc(f.Agents, func(known agent) bool { return known.Address == a }); i < 0 {
			f.Agents = append(f.Agents, agent{Address: a, GPUs: o.GPUs})
		} else if o.GPUs {
			f.Agents[i].GPUs = true
		}
	}
	return f.check()
}

// planSecrets plans the keys, certificates and passwords of all machines.
func (f *folder) planSecrets(cluster *authority, renew bool) {
	ticketKey, ticketIssuer := f.ticketKeys()
	var etcd *authority
	if f.EtcdPort != 0 {
		etcd = f.authority("etcd-ca") // etcd lets every certificate of its authority write
	}
	for _, host := range f.machines() {
		f.generate(onMachine(host, "ca.pem"), cluster.text, public)
	}
	for _, m := range f.Masters {
		f.certify(cluster, m.Host, "master", renew)
		f.generate(onMachine(m.Host, "master-ticket-key.pem"), ticketKey, private)
		if etcd != nil {
			f.certify(etcd, m.Host, "master-etcd", renew)
			f.generate(onMachine(m.Host, "master-etcd-ca.pem"), etcd.text, public)
		}
	}
	for i, a := range f.Agents {
		f.certify(cluster, a.Host, "agent", renew)
		f.generate(onMachine(a.Host, "agent-ticket-issuer.pem"), ticketIssuer, public)
		name := onMachine(a.Host, "agent-password")
		if a.Hash != "" && f.read(name) == nil {
			f.warn("%s gets a new password. If that machine is stolen or gone, send it nothing: run proffer init with --remove %[1]s", a.Host)
		}
		own, err := mesosv1.ParseCredentials(f.secret(name, func() []byte { return fmt.Appendln(nil, a.principal(), rand.Text()) }))
		if err != nil || own[0].Principal != a.principal() {
			f.fail(fmt.Errorf("%s has no password for %s; remove the file to get a new one", f.path(name), a.principal()))
			continue
		}
		f.Agents[i].Hash = hashOf([]byte(own[0].Secret))
	}
}
