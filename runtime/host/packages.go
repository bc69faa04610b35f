package host

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"

	"github.com/windrow-dev/windrow/runtime/source"
)

// Python compiles code in most of the time of an import. So the host keeps an image with the compiled
// packages of a module, from which it imports all versions that have the same ones. For a large module, the
// image also has the compiled files of the version for which it was created; Python uses those that have
// not changed. Only the SDK runs in that image, no code of the packages or the module.

const (
	sourceFile = "app/windrow.json"
	// earlierFolder contains the module's own files in the archive of its packages.
	earlierFolder = "earlier/"
	// leastPackages is the size of Python code in bytes from which compiling it ahead is worth it.
	leastPackages = 300 << 10
	// maxSource limits the bytes of a file in which imports are searched.
	maxSource = 1 << 20
	// maxImports limits the number of names that are found, and maxImportName the bytes of each.
	// Python compiles further modules during the import.
	maxImports    = 50_000
	maxImportName = 200
)

// packagesIndex describes an image of packages. It takes the place of the manifest.
type packagesIndex struct {
	Modules  []string `json:"modules"`  // all in the packages
	Compiled []string `json:"packages"` // those that the module imports
}

// knownPackages lets a build start from an existing image of a module's packages, without reading its parts. It
// reports whether there is one with all that the module imports.
func (c *compiler) knownPackages(l *language, m *Module, b *imageBuild, tmp string, held *lease) bool {
	if m.Language != "python" || len(m.Parts) == 0 {
		return false
	}
	head, err := os.Open(m.Path)
	if err != nil {
		return false
	}
	defer head.Close()
	z, err := gzip.NewReader(head)
	if err != nil {
		return false
	}
	s, err := splitArchive(z, tmp, "head")
	if err != nil {
		return false
	}
	defer s.packages.Close()
	if !s.hasLibraries && !s.hasPackages {
		b.packagesKey = strings.Join(m.Parts, "\n") // their names are their digests
		if image, index := c.openPackages(l, m, s, b.packagesKey, held); image != nil {
			if _, err := c.withLibraries(l, image.libraries, held); err == nil && s.fits(index) {
				b.from, b.archive, b.libraries = append(b.from, image), s.own, image.libraries
				return true
			}
			image.close()
		}
	}
	_ = s.own.Close() // the whole archive is read instead
	return false
}

// packagesDirectory returns the directory for the image of some packages.
func (c *compiler) packagesDirectory(m *Module, s *splitter, key string) (string, error) {
	if s.ownSize >= leastPackages { // other modules must not find its files in their memory
		key += "\n" + m.Name
	}
	return c.imageDirectory(&Module{Digest: fmt.Sprintf("%x", sha256.Sum256([]byte(key))), Namespace: m.Namespace, SDK: m.SDK})
}

// openPackages opens the image of some packages, or returns nil.
func (c *compiler) openPackages(l *language, m *Module, s *splitter, key string, held *lease) (image *storedImage, index packagesIndex) {
	dir, err := c.packagesDirectory(m, s, key)
	if err != nil {
		return nil, index
	}
	held.keep(dir)
	if image, err = openStored(dir, l.base.id); err == nil && json.Unmarshal(image.manifest, &index) != nil {
		image.close()
		return nil, index
	}
	return image, index
}

// compilePackages lets a build start from an image of the packages in its archive, unless there are few.
func (c *compiler) compilePackages(l *language, m *Module, b *imageBuild, tmp string, held *lease) error {
	s, err := splitArchive(bufio.NewReader(b.archive), tmp, "all")
	if err != nil {
		return err
	}
	defer s.packages.Close()
	if s.size < leastPackages || !slices.ContainsFunc(slices.Collect(maps.Keys(s.names)), func(name string) bool { return s.modules[name] }) {
		return s.own.Close()
	}
	key := cmp.Or(b.packagesKey, fmt.Sprintf("%x%s", s.hash.Sum(nil), l.libraries)) // the image has the globals of all libraries
	image, index := c.openPackages(l, m, s, key, held)
	if image == nil || !s.fits(index) {
		image.close()
		if err = c.createPackages(l, m, s, key, index.Compiled, tmp); err == nil {
			image, _ = c.openPackages(l, m, s, key, held)
		}
	}
	if err != nil || image == nil {
		return errors.Join(err, s.own.Close())
	}
	b.from, b.archive = append(b.from, image), s.own
	return nil
}

// createPackages creates the image of some packages. It also compiles what the image that it replaces had, for the modules that use that one.
func (c *compiler) createPackages(l *language, m *Module, s *splitter, key string, compiled []string, tmp string) error {
	dir, err := c.packagesDirectory(m, s, key)
	if err = cmp.Or(err, c.refused.find(dir)); err != nil {
		return err
	}
	for _, name := range compiled {
		s.names[name] = true
	}
	maps.DeleteFunc(s.names, func(name string, _ bool) bool { return !s.modules[name] })
	index, err := json.Marshal(packagesIndex{slices.Sorted(maps.Keys(s.modules)), slices.Sorted(maps.Keys(s.names))})
	if err = cmp.Or(err, s.finishPackages(index)); err != nil {
		return err
	}
	b := &imageBuild{code: l.dir, libraries: strings.Fields(l.libraries), from: []*storedImage{l.base}, archive: s.packages,
		dir: filepath.Join(tmp, "packages"), within: c.h.cfg.importWithin, cpu: 3 * importCPU, manifest: index}
	if err := os.Mkdir(b.dir, 0o700); err != nil {
		return err
	}
	err = c.buildImage(b)
	c.refused.add(dir, err)
	if err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(dir), os.Rename(b.dir, dir))
}

// splitter copies the files of an archive into two others: its packages, and all other files.
type splitter struct {
	packages, own     *os.File
	toPackages, toOwn *tar.Writer
	hash              hash.Hash       // of packages
	modules           map[string]bool // names of the modules in packages
	names             map[string]bool // names that the other files import
	size, ownSize     int64           // of the Python code in both, in bytes
	hasLibraries      bool            // in own
	hasPackages       bool
}

// splitArchive splits an uncompressed archive into two files in the folder tmp.
func splitArchive(archive io.Reader, tmp, name string) (_ *splitter, err error) {
	s := &splitter{hash: sha256.New(), modules: map[string]bool{}, names: map[string]bool{}}
	if s.packages, err = os.Create(filepath.Join(tmp, name+"-packages.tar")); err != nil {
		return nil, err
	}
	if s.own, err = os.Create(filepath.Join(tmp, name+"-own.tar")); err != nil {
		return nil, errors.Join(err, s.packages.Close())
	}
	s.toPackages, s.toOwn = tar.NewWriter(s.packages), tar.NewWriter(s.own)
	if err = eachFile(archive, s.copy); err == nil {
		err = errors.Join(s.toOwn.Close(), rewind(s.own))
	}
	if err != nil {
		return nil, errors.Join(err, s.packages.Close(), s.own.Close())
	}
	return s, nil
}

func rewind(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return err
}

// eachFile calls a function for the files of an uncompressed archive.
func eachFile(archive io.Reader, use func(*tar.Header, io.Reader) error) error {
	for in := tar.NewReader(archive); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = use(h, in)
		}
		if err != nil {
			return err
		}
	}
}

func addFile(out *tar.Writer, h *tar.Header, content io.Reader) error {
	if err := out.WriteHeader(h); err != nil {
		return err
	}
	_, err := io.Copy(out, content)
	return err
}

// fits reports whether an image has compiled all packages that the files import.
func (s *splitter) fits(index packagesIndex) bool {
	for name := range s.names {
		_, exists := slices.BinarySearch(index.Modules, name)
		if _, compiled := slices.BinarySearch(index.Compiled, name); exists && !compiled {
			return false
		}
	}
	return true
}

// isImported reports whether a file of the module itself is one that its import can need.
func isImported(h *tar.Header) bool {
	return strings.HasSuffix(h.Name, ".py") && h.Size <= maxSource && !strings.Contains(h.Name, "/migrations/") && !strings.Contains(h.Name, "/tests/")
}

func (s *splitter) copy(h *tar.Header, from io.Reader) error {
	if name, isPackage := strings.CutPrefix(h.Name, source.PackageFolder); isPackage || h.Name == libraryList {
		if module, isPython := strings.CutSuffix(name, ".py"); isPython {
			s.size += h.Size
			s.modules[strings.ReplaceAll(strings.TrimSuffix(module, "/__init__"), "/", ".")] = true
		}
		s.hasPackages = true
		fmt.Fprintf(s.hash, "%q %d\n", h.Name, h.Size)
		return addFile(s.toPackages, h, io.TeeReader(from, s.hash))
	}
	s.hasLibraries = s.hasLibraries || strings.Contains(h.Name+".", ".so.")
	if isImported(h) {
		text, err := io.ReadAll(from)
		if err != nil {
			return err
		}
		addImports(s.names, string(text))
		s.ownSize, from = s.ownSize+h.Size, bytes.NewReader(text)
	}
	return addFile(s.toOwn, h, from)
}

// finishPackages adds the index to the packages, and the Python files of a large module.
func (s *splitter) finishPackages(index []byte) error {
	if s.ownSize >= leastPackages {
		err := eachFile(bufio.NewReader(s.own), func(h *tar.Header, content io.Reader) error {
			if !isImported(h) {
				return nil
			}
			h.Name = earlierFolder + h.Name
			return addFile(s.toPackages, h, content)
		})
		if err = errors.Join(err, rewind(s.own)); err != nil {
			return err
		}
	}
	h := &tar.Header{Typeflag: tar.TypeReg, Name: sourceFile, Size: int64(len(index)), Mode: 0o644}
	return errors.Join(addFile(s.toPackages, h, bytes.NewReader(index)), s.toPackages.Close(), rewind(s.packages))
}

// importLine matches an import in Python, and moduleText a text with the name of a module, such as
// in Django's settings.
var (
	importLine = regexp.MustCompile(`^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+\(?([\w., \t]*)`)
	moduleText = regexp.MustCompile(`^[A-Za-z_]\w*(?:\.\w+)+$`)
)

// addImports adds the names of modules that a file may import. Some do not exist.
func addImports(names map[string]bool, text string) {
	add := func(prefix, name string) {
		if len(prefix)+len(name) <= maxImportName && len(names) < maxImports {
			names[strings.Clone(prefix+name)] = true // it must not keep the text in memory
		}
	}
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "import") { // much faster than the pattern
			continue
		}
		m := importLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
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
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '"' || r == '\'' }) {
		if dot := strings.LastIndexByte(word, '.'); dot > 0 && len(word) <= maxImportName && moduleText.MatchString(word) {
			add(word[:dot], "") // the module of a class
			add(word, "")
		}
	}
}
