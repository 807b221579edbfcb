package setup

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// files has the script that installs a machine's folder, and copies of the units in cmd/proffer/systemd.
//
//go:embed files
var files embed.FS

// onMachine returns the name of a file for /etc/proffer of a machine. The names of the master's files begin with "master": apply.sh gives
// these to its user.
func onMachine(host, name string) string { return "machines/" + host + "/" + name }

// machines returns all machines, masters first.
func (s *state) machines() (hosts []string) {
	for _, m := range s.Masters {
		hosts = append(hosts, m.Host)
	}
	for _, a := range s.Agents {
		if !slices.Contains(hosts[:len(s.Masters)], a.Host) {
			hosts = append(hosts, a.Host)
		}
	}
	return hosts
}

func (s *state) masterURLs() string {
	var urls []string
	for _, m := range s.Masters {
		urls = append(urls, "https://"+m.String())
	}
	return strings.Join(urls, ",")
}

// planMachines plans the files that follow from the state alone.
func (f *folder) planMachines() {
	copyTo := func(host, name string) {
		text, err := files.ReadFile("files/" + name)
		f.fail(err)
		f.generate(onMachine(host, name), text, public)
	}
	for _, host := range f.machines() {
		copyTo(host, "apply.sh")
		f.generateRights(onMachine(host, "admins"), fmt.Appendln(nil, strings.Join(f.admins(), ",")), public)
	}
	accounts := f.accounts()
	for _, m := range f.Masters {
		copyTo(m.Host, "proffer-master.service")
		f.generate(onMachine(m.Host, "master.conf"), []byte(f.masterConfig(m)), public)
		f.generateRights(onMachine(m.Host, "master-users"), accounts, private)
	}
	for _, a := range f.Agents {
		copyTo(a.Host, "proffer-agent.service")
		f.generate(onMachine(a.Host, "agent.conf"), []byte(f.agentConfig(a)), public)
	}
}

// generateRights is generate, but it refuses an edited file. Keeping that would keep a removed user or admin, too.
func (f *folder) generateRights(name string, text []byte, mode fs.FileMode) {
	if old := f.read(name); old != nil && hashOf(old) != f.Written[name] && hashOf(old) != hashOf(text) {
		f.fail(fmt.Errorf("%s was edited, and nothing was changed. Move it away, and change users with proffer user", f.path(name)))
	}
	f.generate(name, text, mode)
}

// adminsValue keeps the admins out of the files of flags. So a change needs no restart, and also reaches a daemon with edited flags.
const adminsValue = "file:///etc/proffer/admins"

// warnOfOtherAdmins warns of each edited file of flags that lists admins itself, as the files of earlier releases do.
func (f *folder) warnOfOtherAdmins() {
	for _, name := range slices.Sorted(maps.Keys(f.Written)) {
		if !strings.HasSuffix(name, ".conf") {
			continue
		}
		text := f.read(name)
		lines, _ := cli.Lines(text) // the daemon reports errors in the file
		for _, line := range lines {
			flag, value, _ := cli.ReadSetting(line)
			if flag == "admins" && value != nil && *value != adminsValue && hashOf(text) != f.Written[name] {
				f.warn("%s makes %s admins, whatever proffer user list says. Change that line to \"admins = %s\", and run proffer init",
					f.path(name), *value, adminsValue)
			}
		}
	}
}

// serverConfig returns the flags that masters and agents have in common.
func serverConfig(daemon string, a Address) string {
	listen := a
	if _, err := netip.ParseAddr(a.Host); err != nil && a.Host != "localhost" {
		listen.Host = "0.0.0.0" // on the machine itself, its name often stands for a loopback address
	}
	return fmt.Sprintf(`# The flags of proffer %s. Edit this file in the folder of proffer init, which then leaves it alone.
listen = %s
advertise = %s
hostname = %s
admins = %s
tls-cert = /etc/proffer/%[1]s.pem
tls-key = /etc/proffer/%[1]s-key.pem
`, daemon, listen, a, a.Host, adminsValue)
}

func (s *state) masterConfig(a Address) string {
	text := serverConfig("master", a) + `credentials = /etc/proffer/master-users
ticket-key = /etc/proffer/master-ticket-key.pem
`
	if s.EtcdPort == 0 {
		return text + "registry = /var/lib/proffer/master\n"
	}
	var members []string
	for _, m := range s.Masters {
		members = append(members, m.Host+"=https://"+Address{m.Host, s.EtcdPort}.String())
	}
	return text + fmt.Sprintf(`registry = etcd:/var/lib/proffer/master
etcd-member = %s
etcd-cluster = %s
etcd-cacert = /etc/proffer/master-etcd-ca.pem
etcd-cert = /etc/proffer/master-etcd.pem
etcd-key = /etc/proffer/master-etcd-key.pem
`, a.Host, strings.Join(members, ","))
}

func (s *state) agentConfig(a agent) string {
	gpus := ""
	if a.GPUs { // without a driver such an agent waits, so it cannot be the default
		gpus = "detect = gpus\n"
	}
	return serverConfig("agent", a.Address) + fmt.Sprintf(`master = %s
tls-ca = /etc/proffer/ca.pem
master-credentials = /etc/proffer/agent-password
ticket-issuer = /etc/proffer/agent-ticket-issuer.pem
work-dir = /var/lib/proffer/agent
`, s.masterURLs()) + gpus
}
