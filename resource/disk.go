package resource

import (
	"cmp"
	"slices"
	"strings"
)

// SourceType is the type of the device or directory behind a disk resource.
type SourceType uint8

// The source types. Zero is invalid.
const (
	SourcePath  SourceType = iota + 1 // a directory, which can be divided into several volumes
	SourceMount                       // a dedicated file system, which is only used whole
	SourceBlock                       // Mesos compatibility: a block device, which Proffer's agents cannot use
	SourceRaw                         // Mesos compatibility: unformatted storage, which Proffer's agents cannot use
)

var sourceNames = [...]string{"UNKNOWN", "PATH", "MOUNT", "BLOCK", "RAW"}

// String returns the type's name in JSON, such as "PATH".
func (t SourceType) String() string {
	if int(t) < len(sourceNames) {
		return sourceNames[t]
	}
	return sourceNames[0]
}

// DiskSource describes an additional disk of an agent: a directory or a device. Resources whose sources differ in any field are never
// merged.
type DiskSource struct {
	Type SourceType
	Root string // the directory of a PATH or MOUNT disk; "" for the other types
	// Mesos compatibility: ID, Profile, Vendor and Metadata describe a disk of a storage plugin (CSI), and are normally empty.
	ID, Profile, Vendor string
	Metadata            []Label
}

// Persistence marks a disk resource as a persistent volume, whose files outlive the tasks that use it.
type Persistence struct {
	ID        string  // names the volume and its directory; unique for one role on one agent
	Principal *string // the authenticated user who created it, or nil; comparisons of resources ignore it
}

// VolumeMode says whether a task may write to a volume. Proffer's agents do not enforce ReadOnly.
type VolumeMode uint8

// The modes. Zero is invalid.
const (
	ReadWrite VolumeMode = 1
	ReadOnly  VolumeMode = 2
)

// String returns the mode's name in JSON, such as "RW".
func (m VolumeMode) String() string {
	switch m {
	case ReadWrite:
		return "RW"
	case ReadOnly:
		return "RO"
	}
	return "UNKNOWN"
}

// Volume says where a task finds a persistent volume. Comparisons of resources ignore it.
type Volume struct {
	ContainerPath string // relative to the task's sandbox, its working directory
	HostPath      string // Mesos compatibility: must be "" for a persistent volume
	Mode          VolumeMode
}

// Disk is the metadata of a resource named "disk": the device that it is on, and whether it is a persistent volume. Plain space in the
// agent's work directory needs none. An empty Disk means the same as nil.
type Disk struct {
	Persistence *Persistence // nil: not a persistent volume
	// Volume says where a task finds the persistent volume. Tasks and operations need it if Persistence is set, and reject it otherwise
	// ([ValidateUse]). To create a volume, set its Mode to [ReadWrite].
	Volume *Volume
	Source *DiskSource // nil: the root disk, which holds the agent's work directory
}

// Clone returns a deep copy of d, with its labels sorted and deduplicated. It returns nil if d is nil or empty.
func (d *Disk) Clone() *Disk {
	if d == nil || *d == (Disk{}) {
		return nil
	}
	c := &Disk{}
	if p := d.Persistence; p != nil {
		c.Persistence = &Persistence{ID: p.ID, Principal: clonePtr(p.Principal)}
	}
	if v := d.Volume; v != nil {
		w := *v
		c.Volume = &w
	}
	if s := d.Source; s != nil {
		t := *s
		t.Metadata = normalLabels(s.Metadata)
		c.Source = &t
	}
	return c
}

// compareSource orders sources whose labels are in normal form. nil comes first.
func compareSource(a, b *DiskSource) int {
	switch {
	case a == b:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return cmp.Or(
		cmp.Compare(a.Type, b.Type),
		strings.Compare(a.Root, b.Root),
		strings.Compare(a.ID, b.ID),
		strings.Compare(a.Profile, b.Profile),
		strings.Compare(a.Vendor, b.Vendor),
		slices.CompareFunc(a.Metadata, b.Metadata, compareLabel),
	)
}

// indivisible reports whether a non-shared resource with disk information d is only taken as a whole and never merged
// (docs/reservations.md §3).
func (d *Disk) indivisible() bool {
	if d == nil {
		return false
	}
	if d.Persistence != nil {
		return true
	}
	s := d.Source
	return s != nil && (s.Type == SourceMount || s.Type == SourceBlock || s.Type == SourceRaw && s.ID != "")
}

// checkDisk validates the source, persistence and volume of a disk. foreign allows persistence on BLOCK and
// RAW.
func checkDisk(d *Disk, foreign bool) error {
	if s := d.Source; s != nil {
		if err := checkSource(s); err != nil {
			return err
		}
		if d.Persistence != nil && !foreign && (s.Type == SourceBlock || s.Type == SourceRaw) {
			return why(ErrDisk, "a persistent volume cannot be on a %s disk: an agent could not mount it", s.Type)
		}
	}
	if v := d.Volume; v != nil {
		if err := checkVolume(v); err != nil {
			return err
		}
	}
	if p := d.Persistence; p != nil {
		if p.Principal != nil {
			if err := checkText("principal", *p.Principal); err != nil {
				return err
			}
		}
		return checkVolumeID(p.ID)
	}
	return nil
}

func checkSource(s *DiskSource) error {
	if s.Type < SourcePath || s.Type > SourceRaw {
		return why(ErrDisk, "a disk source must be PATH, MOUNT, BLOCK or RAW")
	}
	if s.Root != "" && s.Type != SourcePath && s.Type != SourceMount {
		return why(ErrDisk, "a %s disk has no path or mount root", s.Type)
	}
	for _, f := range [...]struct{ what, text string }{
		{"disk root", s.Root}, {"disk source id", s.ID}, {"disk profile", s.Profile}, {"disk vendor", s.Vendor},
	} {
		if err := checkText(f.what, f.text); err != nil {
			return err
		}
	}
	return checkLabels(s.Metadata)
}

func checkVolume(v *Volume) error {
	if v.Mode != ReadWrite && v.Mode != ReadOnly {
		return why(ErrDisk, "a volume's mode must be RW or RO")
	}
	if err := checkText("container path", v.ContainerPath); err != nil {
		return err
	}
	return checkText("host path", v.HostPath)
}

// checkVolumeID checks that id can be a directory name (docs/reservations.md §3).
func checkVolumeID(id string) error {
	switch {
	case id == "" || len(id) > 255:
		return why(ErrVolumeID, "%s: must have 1 to 255 bytes", excerpt(id))
	case id == "." || id == "..":
		return why(ErrVolumeID, "%q", id)
	}
	for i := range len(id) {
		if c := id[i]; c < 0x20 || c == 0x7f || c == '/' || c == '\\' {
			return why(ErrVolumeID, "%s: control characters, / and \\ are not allowed", excerpt(id))
		}
	}
	return checkText("volume id", id)
}
