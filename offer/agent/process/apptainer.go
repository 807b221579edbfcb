package process

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/task/sandbox"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// imageDir is the directory in a sandbox for Apptainer's temporary files, and for the container's /tmp and home directory.
const imageDir = ".proffer-image"

// apptainerHelpers get no SIGTERM. The first may pass it on, so the command could get it twice. The others serve the image's files,
// which the command still needs to save its state.
var apptainerHelpers = []string{"Apptainer runtime parent", "squashfuse", "fuse-overlayfs", "fuse2fs", "gocryptfs"}

// inImage makes Apptainer run a command. Apptainer takes the place of the command's program, so it has the same user and control group.
// own has the command's own variables, and has its resources.
func (l *Launcher) inImage(c *reaper.Command, m image, own []msg.EnvVar, has resource.Resources) error {
	if m.name == "" {
		return nil
	}
	home := valueOf(own, "HOME") // Apptainer ignores the variable
	if len(home) < 2 || !plainPath.MatchString(home) {
		home = ""
	}
	mounts, dirs := mountsOf(c, has, home)
	private, err := makeImageDir(c.Dir, dirs)
	if err != nil {
		return fmt.Errorf("%w: its sandbox: %w", ErrCommand, err)
	}
	verb, command := "exec", append([]string{c.Program}, c.Args[1:]...)
	if c.Program == entryPoint {
		verb, command = "run", command[1:]
	}
	flags := []string{"--contain", "--no-eval", "--workdir", filepath.Join(c.Dir, imageDir), "--pwd", cmp.Or(c.WorkDir, c.Dir)}
	flags = append(flags, deviceFlags(os.DirFS("/"), has.Quantity("gpus") > 0)...)
	if home != "" {
		flags = append(flags, "--home", private+"/home:"+home)
	}
	program := l.opts.Apptainer[0]
	c.Program, c.DirFirst, c.Spared = program, false, apptainerHelpers
	c.Args = slices.Concat([]string{program, verb}, l.opts.Apptainer[1:], flags, mounts, []string{m.name}, command)

	// Apptainer passes its variables on, but the image's variables override them. A copy with this prefix overrides the image's.
	for _, v := range slices.Clone(c.Env) {
		name, value, _ := strings.Cut(v, "=")
		if shellName.MatchString(name) && !notCopied.MatchString(name) && (name != "PATH" || valueOf(own, name) != "") {
			setVariable(c, "APPTAINERENV_"+name, value)
		}
	}
	setVariable(c, "PATH", filepath.Dir(program)+":"+cmp.Or(os.Getenv("PATH"), defaultPath)) // its helpers may be beside it
	setVariable(c, "APPTAINER_TMPDIR", private+"/unpacked")
	setVariable(c, "APPTAINER_SILENT", "true")
	return nil
}

// deviceFlags returns the flags that show a command the devices which --contain hides. It avoids --rocm, because the host's
// libraries for AMD's cards may not fit the image.
func deviceFlags(root fs.FS, gpus bool) (flags []string) {
	devices := []string{"dev/infiniband"}
	if gpus {
		flags = append(flags, "--nv")
	}
	if _, err := fs.Stat(root, "dev/kfd"); err == nil && gpus {
		devices = append(devices, "dev/kfd", "dev/dri")
	}
	for _, name := range devices {
		if _, err := fs.Stat(root, name); err == nil {
			flags = append(flags, "--bind", "/"+name)
		}
	}
	return flags
}

// notCopied matches Apptainer's own variables, and the variables that it protects.
var notCopied = regexp.MustCompile(`^(APPTAINER.*|SINGULARITY.*|HOME|PWD|UID|EUID|GID)$`)

func valueOf(env []msg.EnvVar, name string) (value string) {
	for _, v := range env {
		if v.Name == name {
			value = v.Value
		}
	}
	return value
}

// mountsOf returns the flags that show a command its directory, its sandbox and its volumes, and the directories that they need in imageDir.
func mountsOf(c *reaper.Command, has resource.Resources, home string) (flags, dirs []string) {
	mount := func(source, destination string) { // --bind could not quote commas and colons
		quote := strings.NewReplacer(`"`, `""`).Replace
		flags = append(flags, "--mount", `type=bind,"source=`+quote(source)+`","destination=`+quote(destination)+`"`)
		// Apptainer makes this mount point in the home directory, and then covers that with its /tmp or /var/tmp.
		_, inHome := within(home, destination)
		for _, top := range []string{"tmp", "var/tmp"} {
			if name, ok := within("/"+top, destination); ok && inHome {
				dirs = append(dirs, filepath.Join(strings.ReplaceAll(top, "/", "_"), name))
			}
		}
	}
	visible := []string{c.Dir}
	for v := range has.PersistentVolumes().All() {
		if v.Disk.Volume != nil {
			if target, err := os.Readlink(filepath.Join(c.Dir, v.Disk.Volume.ContainerPath)); err == nil && !slices.Contains(visible, target) {
				visible = append(visible, target)
			}
		}
	}
	work, known := sandbox.WorkDir(c.Dir)
	below, covered := within(resolved(c.WorkDir), resolved(work))
	if covered = covered && known && c.WorkDir != ""; c.WorkDir != "" && (!covered || below != ".") {
		mount(c.WorkDir, c.WorkDir)
	}
	if covered { // the command's directory contains the agent's, so an empty one hides that
		mount(filepath.Join(c.Dir, imageDir, "cover"), filepath.Join(c.WorkDir, below))
	}
	for _, dir := range visible {
		if name, ok := within(work, dir); ok && covered {
			dirs = append(dirs, filepath.Join("cover", name))
		}
		if dir != c.WorkDir {
			mount(dir, dir)
		}
	}
	return flags, append(dirs, "unpacked", "home")
}

// within returns the path from top to dir, and whether dir is top or lies below it.
func within(top, dir string) (string, bool) {
	name, err := filepath.Rel(top, dir)
	return name, err == nil && filepath.IsLocal(name)
}

func resolved(dir string) string {
	target, _ := filepath.EvalSymlinks(dir) // an error: it is not there
	return cmp.Or(target, dir)
}

// plainPath matches a path that Apptainer cannot misread. It puts its temporary directory into a list of mounts, without quotes.
var plainPath = regexp.MustCompile(`^/[^,:"\\\n]*$`)

// makeImageDir makes imageDir with some directories in it, and returns a plain path to it.
func makeImageDir(dir string, names []string) (string, error) {
	box, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer box.Close()
	for _, name := range names {
		if err := box.MkdirAll(filepath.Join(imageDir, name), sandbox.Private); err != nil {
			return "", err
		}
	}
	private, link := filepath.Join(dir, imageDir), imageLink(dir)
	if link == "" {
		return private, nil
	}
	if err = os.Symlink(private, link); errors.Is(err, fs.ErrExist) {
		if info, e := os.Lstat(link); e == nil && sandbox.Owner(info) == os.Geteuid() { // an earlier command of the sandbox has made it
			err = nil
		}
	}
	return link, err
}

// imageLink returns the path of the link to the imageDir of a sandbox, or "" if it needs none. The id of a task may contain a colon.
func imageLink(dir string) string {
	if plainPath.MatchString(dir) {
		return ""
	}
	return filepath.Join(os.TempDir(), fmt.Sprintf("proffer-image-%.16x", sha256.Sum256([]byte(dir))))
}

// removeImageDir undoes makeImageDir, and reports whether the sandbox had one. After SIGKILL it may contain a whole image.
func removeImageDir(dir string) bool {
	if _, err := os.Lstat(filepath.Join(dir, imageDir)); err != nil {
		return false
	}
	if link := imageLink(dir); link != "" {
		_ = os.Remove(link) // an error: it is gone
	}
	if box, err := os.OpenRoot(dir); err == nil {
		_ = dirs.RemoveIn(box, imageDir) // an error: the rest goes with the sandbox
		box.Close()
	}
	return true
}

// shellName matches the variables that every shell passes on, unlike spark.master.
var shellName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
