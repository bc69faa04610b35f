package host

import (
	"archive/tar"
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Python compiles the packages of a module in most of the time of an import. So the host keeps
// an image with the compiled packages, from which it imports all versions of a module that have
// the same ones. Only the SDK runs in that image, no code of the packages or the module.

const (
	packageFolder = "app/site-packages/"
	sourceFile    = "app/windrow.json"
	// leastPackages is the size of Python code in bytes from which an image is worth it.
	leastPackages = 300 << 10
	// maxSource limits the bytes of a file in which imports are searched.
	maxSource = 1 << 20
	// maxImports limits the number of names that are found, and maxImportName the bytes of each.
	// Python compiles further modules during the import.
	maxImports    = 50_000
	maxImportName = 200
)

// packagesImage returns the image with the compiled packages of a module, and an archive with its
// other files. Both are nil if it has few packages.
func (c *compiler) packagesImage(l *language, m *Module, archive *os.File, tmp string) (*storedImage, *os.File, error) {
	if m.Language != "python" {
		return nil, nil, nil
	}
	s, err := splitArchive(archive, tmp)
	if err != nil || s == nil {
		return nil, nil, err
	}
	defer s.packages.Close()
	image, err := c.storedPackages(l, m, s, tmp)
	if err != nil {
		_ = s.own.Close()
		return nil, nil, err
	}
	return image, s.own, nil
}

// storedPackages opens the image of the packages, and creates it first if needed.
func (c *compiler) storedPackages(l *language, m *Module, s *archiveParts, tmp string) (*storedImage, error) {
	sum := sha256.Sum256([]byte(s.digest + l.libraries)) // the image has the globals of all libraries
	dir, err := c.imageDirectory(&Module{Digest: hex.EncodeToString(sum[:]), Namespace: m.Namespace})
	if err != nil {
		return nil, err
	}
	held := c.cache.lease(m.Namespace)
	held.keep(dir)
	defer held.release() // an open image can be deleted
	if image, err := openStored(dir, l.base.id); err == nil {
		return image, nil
	}
	if err := c.refused.find(dir); err != nil {
		return nil, err
	}
	b := &imageBuild{code: l.dir, from: []*storedImage{l.base}, archive: s.packages,
		dir: filepath.Join(tmp, "packages"), within: c.h.cfg.importWithin, cpu: importCPU, silent: true}
	if err := os.Mkdir(b.dir, 0o700); err != nil {
		return nil, err
	}
	err = c.buildImage(b)
	c.refused.add(dir, err)
	if err == nil {
		err = errors.Join(os.RemoveAll(dir), os.Rename(b.dir, dir))
	}
	if err != nil {
		return nil, err
	}
	return openStored(dir, l.base.id)
}

// archiveParts are the files of a module: its packages with the names of those that it imports,
// and all others.
type archiveParts struct {
	packages, own *os.File
	digest        string // of packages
}

// splitArchive returns the parts of an uncompressed archive, or nil if it has few packages or imports none. The
// files are in the folder tmp.
func splitArchive(archive *os.File, tmp string) (*archiveParts, error) {
	var err error
	s := &archiveParts{}
	if s.packages, err = os.Create(filepath.Join(tmp, "packages.tar")); err != nil {
		return nil, err
	}
	if s.own, err = os.Create(filepath.Join(tmp, "own.tar")); err != nil {
		return nil, errors.Join(err, s.packages.Close())
	}
	hash := sha256.New()
	w := splitter{packages: tar.NewWriter(io.MultiWriter(s.packages, hash)), own: tar.NewWriter(s.own), modules: map[string]bool{}, names: map[string]bool{}}
	if err = w.copyAll(tar.NewReader(bufio.NewReader(archive))); err == nil {
		err = w.finish()
	}
	s.digest = "sha256:" + hex.EncodeToString(hash.Sum(nil))
	for _, f := range [...]*os.File{s.packages, s.own} {
		_, seek := f.Seek(0, io.SeekStart)
		err = errors.Join(err, seek)
	}
	if err != nil || w.size < leastPackages || len(w.names) == 0 {
		return nil, errors.Join(err, s.packages.Close(), s.own.Close())
	}
	return s, nil
}

// splitter copies the files of an archive into two others.
type splitter struct {
	packages, own *tar.Writer
	modules       map[string]bool // names of the modules in packages
	names         map[string]bool // names that the other files import
	size          int64           // of modules, in bytes
}

func (w *splitter) copyAll(in *tar.Reader) error {
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = w.copy(h, in)
		}
		if err != nil {
			return err
		}
	}
}

func (w *splitter) copy(h *tar.Header, from io.Reader) error {
	out := w.own
	name, isPackage := strings.CutPrefix(h.Name, packageFolder)
	module, isPython := strings.CutSuffix(name, ".py")
	switch {
	case isPackage:
		if out = w.packages; isPython {
			w.size += h.Size
			w.modules[strings.ReplaceAll(strings.TrimSuffix(module, "/__init__"), "/", ".")] = true
		}
	case isPython && h.Size <= maxSource:
		text, err := io.ReadAll(from)
		if err != nil {
			return err
		}
		addImports(w.names, string(text))
		from = bytes.NewReader(text)
	}
	if err := out.WriteHeader(h); err != nil {
		return err
	}
	_, err := io.Copy(out, from)
	return err
}

// finish adds the names of the imported modules to the packages.
func (w *splitter) finish() error {
	maps.DeleteFunc(w.names, func(name string, _ bool) bool { return !w.modules[name] })
	list, err := json.Marshal(map[string]any{"packages": slices.Sorted(maps.Keys(w.names))})
	if err != nil {
		return err
	}
	if err := w.packages.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: sourceFile, Size: int64(len(list)), Mode: 0o644}); err != nil {
		return err
	}
	if _, err := w.packages.Write(list); err != nil {
		return err
	}
	return errors.Join(w.packages.Close(), w.own.Close())
}

// importLine matches an import in Python, and moduleText a text with the name of a module, such as
// in Django's settings.
var (
	importLine = regexp.MustCompile(`(?m)^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+\(?([\w., \t]*)`)
	moduleText = regexp.MustCompile(`["']([A-Za-z_]\w*(?:\.\w+)+)["']`)
)

// addImports adds the names of modules that a file may import. Some do not exist.
func addImports(names map[string]bool, text string) {
	add := func(prefix, name string) {
		if len(prefix)+len(name) <= maxImportName && len(names) < maxImports {
			names[strings.Clone(prefix+name)] = true // it must not keep the text in memory
		}
	}
	for _, m := range importLine.FindAllStringSubmatch(text, maxImports) {
		from := ""
		if m[1] != "" {
			add("", m[1])
			from = m[1] + "."
		}
		for name := range strings.SplitSeq(m[2], ",") {
			for word := range strings.FieldsSeq(name) {
				add(from, word)
				break // the rest is "as NAME"
			}
		}
	}
	for _, m := range moduleText.FindAllStringSubmatch(text, maxImports) {
		add(m[1][:strings.LastIndexByte(m[1], '.')], "") // the module of a class
		for _, below := range [...]string{"", ".apps", ".models"} {
			add(m[1], below)
		}
	}
}
