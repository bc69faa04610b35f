package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// archive has the options of tar.
type archive struct {
	*process
	file, folder string
	zipped, tell bool
}

// archiver is tar. It creates, lists and extracts archives, also with gzip.
func archiver(p *process) error {
	if len(p.args) > 0 && !strings.HasPrefix(p.args[0], "-") {
		p.args[0] = "-" + p.args[0] // tar xf
	}
	a := &archive{process: p}
	set := p.flags()
	create, extract, list := set.BoolP("create", "c", false, ""), set.BoolP("extract", "x", false, ""), set.BoolP("list", "t", false, "")
	set.StringVarP(&a.file, "file", "f", "-", "")
	set.StringVarP(&a.folder, "directory", "C", ".", "")
	set.BoolVarP(&a.zipped, "gzip", "z", false, "")
	set.BoolVarP(&a.tell, "verbose", "v", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	switch {
	case *create:
		return a.create()
	case *extract, *list:
		return a.read(*extract)
	}
	return fmt.Errorf("%w: pass -c, -x or -t", errUsage)
}

func (a *archive) create() error {
	out := io.WriteCloser(device{nil, a.Stdout})
	if a.file != "-" {
		file, err := os.Create(a.use(accessReplace, a.file))
		if err != nil {
			return err
		}
		out = file
	}
	target := io.Writer(out)
	var zipper *gzip.Writer
	if a.zipped {
		zipper = gzip.NewWriter(out)
		target = zipper
	}
	w := tar.NewWriter(target)
	for _, name := range a.args {
		if err := a.add(w, name); err != nil {
			return errors.Join(err, out.Close())
		}
	}
	err := w.Close()
	if zipper != nil {
		err = errors.Join(err, zipper.Close())
	}
	return errors.Join(err, out.Close())
}

// add writes a file, or a folder with its content.
func (a *archive) add(w *tar.Writer, name string) error {
	root := a.useTree(filepath.Join(a.path(a.folder), name))
	return filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		header, err := tar.FileInfoHeader(info, "")
		if err != nil {
			return err
		}
		header.Name = strings.TrimPrefix(name+strings.TrimPrefix(file, root), "/")
		if info.IsDir() {
			header.Name += "/"
		}
		if a.tell {
			fmt.Fprintln(a.Stderr, header.Name)
		}
		if err := w.WriteHeader(header); err != nil || info.IsDir() {
			return err
		}
		content, err := os.Open(file)
		if err != nil {
			return err
		}
		defer content.Close()
		_, err = io.Copy(w, content)
		return err
	})
}

// read lists or extracts an archive.
func (a *archive) read(extract bool) error {
	file, err := a.open(a.file)
	if err != nil {
		return err
	}
	defer file.Close()
	source := io.Reader(file)
	if a.zipped || strings.HasSuffix(a.file, "gz") {
		if source, err = gzip.NewReader(file); err != nil {
			return err
		}
	}
	for r := tar.NewReader(source); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if !extract || a.tell {
			if err := a.writeLine(header.Name); err != nil {
				return err
			}
		}
		if extract {
			if err := a.extract(header, r); err != nil {
				return err
			}
		}
	}
}

func (a *archive) extract(header *tar.Header, content io.Reader) error {
	if !filepath.IsLocal(header.Name) {
		return fmt.Errorf("%s: is outside of the folder", header.Name)
	}
	path := filepath.Join(a.path(a.folder), header.Name) //nolint:gosec // it is local
	if header.Typeflag == tar.TypeDir {
		return os.MkdirAll(path, 0o755)
	}
	if header.Typeflag != tar.TypeReg {
		return nil // a sandbox has no links and devices
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	file, err := os.OpenFile(a.use(accessReplace, path), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, header.FileInfo().Mode())
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}
