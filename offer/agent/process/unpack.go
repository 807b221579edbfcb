package process

import (
	"archive/tar"
	"archive/zip"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// entryCost is the smallest size that a file in an archive counts, so that an archive cannot have too many empty files.
const entryCost = 512

// unpack unpacks an archive into the sandbox. It does nothing if the file name is not an archive's.
func (f *fetcher) unpack(name string) error {
	lower := strings.ToLower(name)
	is := func(ends ...string) bool {
		for _, end := range ends {
			if strings.HasSuffix(lower, end) {
				return true
			}
		}
		return false
	}
	if is(".xz", ".txz") {
		return errors.New("xz archives are not supported; set extract to false and unpack the file in the command")
	}
	if !is(".tar", ".gz", ".tgz", ".bz2", ".tbz2", ".zip") {
		return nil
	}
	file, err := f.box.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if is(".zip") {
		return errors.Join(f.unzip(file), f.checkLinks())
	}
	from := io.Reader(file)
	if is(".gz", ".tgz") {
		if from, err = gzip.NewReader(file); err != nil {
			return err
		}
	} else if is(".bz2", ".tbz2") {
		from = bzip2.NewReader(file)
	}
	if is(".tar", ".tar.gz", ".tgz", ".tar.bz2", ".tbz2") {
		return errors.Join(f.untar(from), f.checkLinks())
	}
	return f.write(strings.TrimSuffix(name, path.Ext(name)), 0o644, from)
}

// checkLinks returns an error if a link leads out of the sandbox. It runs after all links were made, because later links can change the
// target of earlier ones.
func (f *fetcher) checkLinks() error {
	for _, name := range f.links {
		if _, err := f.box.Stat(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("link %q in the archive: %w; if a link must point outside the sandbox, create it in the command", name, err)
		}
	}
	return nil
}

func (f *fetcher) untar(from io.Reader) error {
	for all := tar.NewReader(from); ; {
		h, err := all.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		switch h.Typeflag {
		case tar.TypeXGlobalHeader:
		case tar.TypeLink:
			err = f.put(h.Name, 0, nil, func(name string) error { return f.box.Link(inside(h.Linkname), name) })
		default:
			err = f.put(h.Name, h.FileInfo().Mode(), all, func(name string) error { return f.box.Symlink(h.Linkname, name) })
		}
		if err != nil {
			return err
		}
	}
}

func (f *fetcher) unzip(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	all, err := zip.NewReader(file, info.Size())
	if err != nil {
		return err
	}
	for _, e := range all.File {
		from, err := e.Open()
		if err != nil {
			return err
		}
		err = f.put(e.Name, e.Mode(), from, func(name string) error {
			target, err := io.ReadAll(io.LimitReader(from, 4<<10))
			return errors.Join(err, f.box.Symlink(string(target), name))
		})
		from.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// inside returns a name in an archive as a path relative to the sandbox.
func inside(name string) string { return path.Clean(strings.TrimLeft(name, "/")) }

// put writes one entry of an archive into the sandbox. If the entry is a link, it calls link. The os.Root refuses every name that leads out
// of the sandbox, also through earlier links.
func (f *fetcher) put(name string, mode fs.FileMode, from io.Reader, link func(name string) error) error {
	if f.left -= entryCost; f.left < 0 {
		return errors.New("the files exceed the size limit for one command")
	}
	name = inside(name)
	switch {
	case mode.IsDir():
		return f.box.MkdirAll(name, mode.Perm()|0o700)
	case from == nil || mode&fs.ModeSymlink != 0:
		if err := f.box.MkdirAll(path.Dir(name), 0o755); err != nil {
			return err
		}
		if err := f.box.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		f.links = append(f.links, name)
		return link(name)
	case mode.IsRegular():
		return f.write(name, mode.Perm(), from)
	}
	return fmt.Errorf("%q in the archive is neither a file, nor a directory, nor a link", name)
}
