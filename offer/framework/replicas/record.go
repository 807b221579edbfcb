package replicas

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// record is the state that outlives the scheduler. In it and in its parts, exactly the exported fields are saved.
type record struct {
	Name      string            `json:"name"`
	Role      role.Name         `json:"role"`
	Framework offer.FrameworkID `json:"framework,omitempty"`
	Version   string            `json:"version,omitempty"`
	Size      size              `json:"size"`
	Replicas  []*replica        `json:"replicas,omitempty"` // by index
	Abandoned []*abandoned      `json:"abandoned,omitempty"`

	Started  bool             `json:"started,omitempty"`  // a task may have run on a volume, so the service is never founded again
	Founders []peer           `json:"founders,omitempty"` // while one of them is still founding
	Unknown  map[string]place `json:"unknown,omitempty"`  // volumes of its name that offers have shown, and that it lacks

	Generation uint64 `json:"generation"` // of the latest id
}

// clone returns a copy whose lists may be changed. It shares their entries.
func (rec *record) clone() *record {
	made := *rec
	made.Replicas = slices.Clone(rec.Replicas)
	made.Abandoned = slices.Clone(rec.Abandoned)
	made.Unknown = maps.Clone(rec.Unknown)
	return &made
}

func (rec *record) addReplicas(count int) {
	for index := len(rec.Replicas); index < count; index++ {
		rec.Replicas = append(rec.Replicas, &replica{index: index, Version: rec.Version})
	}
}

// newID returns an id for a task, a volume or an operation. Its last part keeps it unique even if the generation repeats, because the
// state was lost or restored from a backup.
func (rec *record) newID(index int, now offer.Time) string {
	rec.Generation++
	unique := crc32.ChecksumIEEE(fmt.Appendf(nil, "%s %d", rec.Framework, now))
	return fmt.Sprintf("%s-%d-%d-%08x", rec.Name, index, rec.Generation, unique)
}

// idAfterName matches what newID appends to the name, with an index below maxCount.
var idAfterName = regexp.MustCompile(`^-(0|[1-9][0-9]{0,3})-[0-9]{1,20}-[0-9a-f]{8}$`)

// indexOfVolume reports whether a service of this name could have made an id, and for which replica.
func (rec *record) indexOfVolume(id string) (index int, isOwn bool) {
	rest, hasName := strings.CutPrefix(id, rec.Name)
	parts := idAfterName.FindStringSubmatch(rest)
	if !hasName || parts == nil {
		return 0, false
	}

	index, err := strconv.Atoi(parts[1])
	return index, err == nil
}

// replicaOf returns the replica whose index is in an id of newID, or nil.
func (rec *record) replicaOf(id string) *replica {
	digits, _, _ := strings.Cut(strings.TrimPrefix(id, rec.Name+"-"), "-")
	index, err := strconv.Atoi(digits)
	if err != nil || index >= len(rec.Replicas) {
		return nil
	}
	return rec.Replicas[index]
}

// ownerOf returns the replica that has a volume, or nil.
func (rec *record) ownerOf(volumeID string) *replica {
	r := rec.replicaOf(volumeID)
	if r == nil || r.Volume == nil || r.Volume.ID != volumeID {
		return nil
	}
	return r
}
