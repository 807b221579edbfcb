package process

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// image is the container image of a command. The zero value means none.
type image struct {
	name   string // for Apptainer: an absolute path, or a URI
	docker bool   // the ContainerInfo has the type DOCKER
}

// The fields of a ContainerInfo, by their paths, with their values in JSON.
var (
	imageFields = []string{"docker.image", "mesos.image.docker.name"}
	// harmless lists the values that need no work: they ask for a plain process, or for something that Apptainer does anyway.
	harmless = map[string][]string{
		"type":                    {`"MESOS"`, `"DOCKER"`},
		"docker.network":          {`"HOST"`},
		"docker.privileged":       {"false"},
		"docker.force_pull_image": {"false", "true"},
		"mesos.image.type":        {`"DOCKER"`},
		"mesos.image.cached":      {"false", "true"},
	}
	nested = []string{"docker", "mesos", "mesos.image", "mesos.image.docker"}
)

// hasSource matches an image that is a path or a URI, such as /images/a.sif or oras://host/a. Other images are names in a Docker
// registry.
var hasSource = regexp.MustCompile(`^([a-z][a-z-]*:)?/`)

// imageOf returns the image that a ContainerInfo asks for. An empty ContainerInfo is valid, because some clients always send one.
func (l *Launcher) imageOf(info msg.Opaque) (m image, err error) {
	if info == "" {
		return m, nil
	}
	fields := map[string]string{}
	if err := flatten(fields, "", []byte(info)); err != nil {
		return m, fmt.Errorf("%w: its container: %w", ErrCommand, err)
	}
	refuse := func(field, why string) (image, error) {
		return image{}, fmt.Errorf("%w: it asks for a container with %s, but %s", ErrCommand, describeField(field, fields[field]), why)
	}
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		switch {
		case slices.Contains(harmless[field], fields[field]):
		case !slices.Contains(imageFields, field):
			return refuse(field, "this agent gives a container only an image, and the network of its host; remove that field")
		case m.name != "":
			return refuse(field, "it has another image already; name only one")
		case json.Unmarshal([]byte(fields[field]), &m.name) != nil || m.name == "" || strings.ContainsRune(m.name, 0) || strings.HasPrefix(m.name, "instance:/"):
			return refuse(field, "that is not the name of an image")
		case len(l.opts.Apptainer) == 0:
			return refuse(field, "this agent has no Apptainer, so it only runs plain processes; use another agent, or remove the field container")
		case !hasSource.MatchString(m.name):
			m.name = "docker://" + m.name
		}
	}
	if m.docker = fields["type"] == `"DOCKER"`; m.docker && m.name == "" {
		return refuse("type", "it names no image; set docker.image")
	}
	return m, nil
}

// describeField names a field for a status and the log. It omits a value that may be secret: lists and objects have secret volumes,
// logins and the options of drivers, and an image may be a URL with a login or a signature.
func describeField(field, value string) string {
	isCompound := strings.HasPrefix(value, "[") || strings.HasPrefix(value, "{")
	if isCompound || slices.Contains(imageFields, field) {
		return field
	}
	return field + " " + value
}

// flatten adds the fields of a JSON object that are not empty.
func flatten(fields map[string]string, prefix string, text []byte) error {
	var object map[string]json.RawMessage
	if err := json.Unmarshal(text, &object); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		switch field, value := prefix+name, string(object[name]); {
		case value == "{}" || value == "[]" || value == "null":
		case slices.Contains(nested, field):
			if err := flatten(fields, field+".", object[name]); err != nil {
				return fmt.Errorf("%s: %w", field, err)
			}
		default:
			fields[field] = value
		}
	}
	return nil
}

// entryPoint stands for the program of a command that names none.
const entryPoint = "the entry point of the image"

// complete gives a command of the image a program, and argument 0.
func (m image) complete(c msg.CommandInfo) msg.CommandInfo {
	switch {
	case m.name == "":
	case c.Value == "":
		c.Value, c.Shell, c.Arguments = entryPoint, false, append([]string{entryPoint}, c.Arguments...)
	case m.docker && len(c.Arguments) > 0 && path.Base(c.Arguments[0]) != path.Base(c.Value): // for Docker, Mesos wants no argument 0
		c.Arguments = append([]string{c.Value}, c.Arguments...)
	}
	return c
}
