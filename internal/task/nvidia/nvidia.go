// Package nvidia reads the files in which Nvidia's driver for Linux describes its cards, and the variables that hide cards from a process.
package nvidia

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	cardsDir = "proc/driver/nvidia/gpus"
	maxFile  = 64 << 10 // much more than the driver writes
)

// Card is a card that the driver lists.
type Card struct {
	Bus   string // its PCI address
	Model string // "": unknown
	UUID  string // "": unknown. The driver may know it only while a program uses the card
	Err   error  // why this process cannot use it
}

// ErrExcluded is the error of a card that the operator has switched off in the driver's options.
var ErrExcluded = errors.New("the driver excludes it")

// Cards returns the cards in the order of the PCI bus. root is the root directory of the machine. Without the driver the error wraps
// fs.ErrNotExist. So does the error of a card without a device file.
func Cards(root fs.FS) ([]Card, error) { return (&Reader{Root: root}).Cards() }

// A Reader reads the cards repeatedly, but opens a usable device only once. Without nvidia-persistenced, each open takes seconds.
type Reader struct {
	Root   fs.FS
	opened []string // minor numbers
}

// Cards is like the function [Cards].
func (r *Reader) Cards() (all []Card, err error) {
	entries, err := fs.ReadDir(r.Root, cardsDir) // sorted; all addresses have the same length
	if err != nil {
		return nil, fmt.Errorf("no NVIDIA driver found: %w", err)
	}
	for _, e := range entries {
		all = append(all, r.readCard(e.Name()))
	}
	return all, nil
}

// Usable returns the cards without an error. With CUDA_DEVICE_ORDER=PCI_BUS_ID, CUDA's index of a card is its place in this list.
func Usable(all []Card) []Card {
	return slices.DeleteFunc(slices.Clone(all), func(c Card) bool { return c.Err != nil })
}

var (
	uuidForm  = regexp.MustCompile(`^GPU-[0-9a-f-]+$`)
	minorForm = regexp.MustCompile(`^[0-9]{1,3}$`)
)

func (r *Reader) readCard(bus string) Card {
	fields := readFields(r.Root, path.Join(cardsDir, bus, "information"))
	c := Card{Bus: bus, UUID: uuidForm.FindString(fields["GPU UUID"])}
	if model := fields["Model"]; model != "Unknown" {
		c.Model = model
	}
	switch minor := fields["Device Minor"]; {
	case fields["GPU Excluded"] == "Yes", fields["Blacklisted"] == "Yes": // the second is the word of older drivers
		c.Err = ErrExcluded
	case minorForm.MatchString(minor) && !slices.Contains(r.opened, minor):
		if c.Err = tryOpen(r.Root, "dev/nvidia"+minor); c.Err == nil {
			r.opened = append(r.opened, minor)
		}
	}
	return c
}

// readFields returns the lines NAME: VALUE of a file. After an error there are fewer, and the card still counts.
func readFields(root fs.FS, name string) map[string]string {
	fields := map[string]string{}
	f, err := root.Open(name)
	if err != nil {
		return fields
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, maxFile))
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(line, ":")
		fields[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return fields
}

// tryOpen opens a device, because a control group may forbid one that exists.
func tryOpen(root fs.FS, name string) error {
	f, err := root.Open(name)
	if failure, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("/%s: %w", name, failure.Err)
	}
	if err != nil {
		return err
	}
	return f.Close()
}

var (
	word = regexp.MustCompile(`[a-z0-9]+`)
	// needless matches the words of a model that name its brand, its socket or its memory.
	needless = regexp.MustCompile(`^(nvidia|tesla|geforce|quadro|generation|edition|gpu|pcie|nvl|sxm[0-9]*|hbm[0-9]*e?|[0-9]+gb?)$`)
)

// ShortModel returns the model in a form that is easy to type: a100 for "NVIDIA A100-SXM4-80GB". "": unknown.
func (c Card) ShortModel() string {
	return strings.Join(slices.DeleteFunc(word.FindAllString(strings.ToLower(c.Model), -1), needless.MatchString), "-")
}
