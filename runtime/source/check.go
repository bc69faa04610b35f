package source

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"sync"
	"unicode"

	"github.com/klauspost/compress/gzip"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Is reports whether an upload is a source archive and not a Wasm module, by its first
// bytes.
func Is(b []byte) bool { return bytes.HasPrefix(b, []byte{0x1f, 0x8b}) }

// errNoArchive is the error for other data that is compressed with gzip.
var errNoArchive = errors.New("not_wasm: not a WebAssembly module but gzip data; decompress it (gunzip), or send it with Content-Encoding: gzip")

// errCompressed is the error for an archive that is too large.
var errCompressed = fmt.Errorf("the source archive is larger than %d MiB: remove files that the tasks do not need", MaxCompressed>>20)

// errUnpacked is the error for an archive that is too large when unpacked.
var errUnpacked = fmt.Errorf("the files of the source archive are larger than %d MiB: remove files that the tasks do not need", MaxUnpacked>>20)

// Check reads a source archive to its end and returns its manifest. The error says what
// is wrong. An archive that passes Check can be unpacked without further checks.
func Check(b []byte) (Manifest, error) {
	if len(b) > MaxCompressed {
		return Manifest{}, errCompressed
	}
	s, err := check(bytes.NewReader(b))
	return s.manifest, err
}

// summary describes a valid archive.
type summary struct {
	manifest Manifest
	names
	size int64 // when unpacked, in bytes
	end  int64 // offset after its last entry, with the padding
}

// check is Check for an archive whose length the caller has checked.
func check(r io.Reader) (summary, error) {
	gz, err := gzip.NewReader(r)
	if err != nil {
		return summary{}, errNoArchive
	}
	in := &io.LimitedReader{R: gz, N: MaxUnpacked + 1}
	offset := func() int64 { return MaxUnpacked + 1 - in.N }
	s, err := checkEntries(tar.NewReader(in), offset)
	if err == nil {
		_, err = io.Copy(io.Discard, in) // what follows the last entry counts, too
	}
	s.size = offset()
	switch {
	case s.size > MaxUnpacked:
		return summary{}, errUnpacked
	case err != nil && !errors.Is(err, errNoArchive):
		return summary{}, fmt.Errorf("source archive: %w", err)
	}
	return s, err
}

// ReadManifest reads and checks only the manifest of a source archive.
func ReadManifest(r io.Reader) (Manifest, error) {
	gz, err := gzip.NewReader(r)
	if err != nil {
		return Manifest{}, errNoArchive
	}
	return readManifest(tar.NewReader(gz))
}

// File is a file in a source archive.
type File struct {
	Name string `json:"name"` // below Root
	Size int64  `json:"size"` // in bytes
}

// Files lists the files of a source archive that has passed Check, without the manifest.
func Files(b []byte) ([]File, error) {
	gz, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, errNoArchive
	}
	list := []File{}
	for in := tar.NewReader(gz); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if err != nil {
			return nil, err
		}
		if h.Name != manifestName {
			list = append(list, File{strings.TrimPrefix(h.Name, Root), h.Size})
		}
	}
}

// checkEntries reads the entries of an archive. offset returns how many bytes in has read.
func checkEntries(in *tar.Reader, offset func() int64) (s summary, err error) {
	const block = 512 // tar pads each file to a multiple of it
	if s.manifest, err = readManifest(in); err != nil {
		return s, err
	}
	s.isDir = map[string]bool{manifestName: false}
	for {
		s.end = (offset() + block - 1) / block * block
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return s, nil
		}
		if err != nil {
			return s, err
		}
		if err := s.add(h); err != nil {
			return s, err
		}
		if _, err := io.Copy(io.Discard, in); err != nil {
			return s, err
		}
	}
}

// maxManifest limits the size of the manifest.
const maxManifest = 64 << 10

func readManifest(in *tar.Reader) (m Manifest, err error) {
	h, err := in.Next()
	if err != nil || h.Name != manifestName || !isPlain(h) || h.Size > maxManifest {
		return m, errNoArchive
	}
	text, err := io.ReadAll(in)
	if err != nil {
		return m, err
	}
	if err := wire.DecodeExtensible(text, &m); err != nil {
		return m, fmt.Errorf("%s: %w", manifestName, err)
	}
	if m.Language == "" || m.Entry == "" {
		return m, fmt.Errorf("%s: set language and entry", manifestName)
	}
	return m, checkParts(m.Parts)
}

// names collects the paths of an archive.
type names struct {
	isDir    map[string]bool // by path
	files    int
	packaged int // those files that are in PackageFolder, or in its place
}

// add checks the header of an entry.
func (n *names) add(h *tar.Header) error {
	name := h.Name
	_, exists := n.isDir[name]
	switch {
	case !isPlain(h):
		return fmt.Errorf("%q is not a regular file", short(name))
	case len(name) > maxName:
		return fmt.Errorf("the path %q is longer than %d bytes", short(name), maxName)
	case !fs.ValidPath(name) || !strings.HasPrefix(name, Root) || strings.ContainsFunc(name, unicode.IsControl):
		return fmt.Errorf("%q is not a valid path below %s", short(name), Root)
	case strings.Count(name, "/") > MaxDepth:
		return fmt.Errorf("%q is in more than %d folders", short(name), MaxDepth)
	case exists:
		return fmt.Errorf("%q appears twice", short(name))
	}
	n.files++
	if n.files > MaxFiles {
		return fmt.Errorf("there are more than %d files: remove files that the tasks do not need", MaxFiles)
	}
	if strings.HasPrefix(name+"/", PackageFolder) {
		n.packaged++
	}
	n.isDir[name] = false
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		isDir, exists := n.isDir[dir]
		if exists && !isDir {
			return fmt.Errorf("%q is both a file and a folder", short(dir))
		}
		if exists {
			break
		}
		n.isDir[dir] = true
	}
	return nil
}

// isPlain reports whether an entry is a regular file, written without extensions that
// other readers of tar files may understand differently.
func isPlain(h *tar.Header) bool {
	return h.Typeflag == tar.TypeReg && len(h.PAXRecords) == 0 && h.Size >= 0
}

// short limits the length of a name in an error message.
func short(name string) string {
	const limit = 100
	if len(name) <= limit {
		return name
	}
	return strings.ToValidUTF8(name[:limit], "") + "…"
}

// maxChecked limits the lists of parts that a Checker remembers.
const maxChecked = 10_000

// Checker checks archives with parts. It unpacks each list of parts only once, because most versions of a module
// differ only in their heads. Its zero value is ready, and safe for concurrent use.
type Checker struct {
	mu      sync.Mutex
	checked map[[sha256.Size]byte]totals
}

// totals are what some parts add to an archive.
type totals struct {
	files int
	size  int64 // when unpacked, in bytes
}

// Check returns the error that the function Check has for a whole archive. parts yields the bytes of all its parts. The caller
// must check their digests and their length. Namespaces share no results, so the duration tells nothing about others.
func (c *Checker) Check(namespace string, p *Pieces, parts io.Reader) error {
	head, err := check(bytes.NewReader(p.Head))
	if err != nil {
		return err
	}
	// Such a head cannot change how the parts are read, and has no path in common with packages.
	separate := head.end == head.size && head.packaged == 0
	key := sha256.Sum256(fmt.Appendf(nil, "%q %v", namespace, p.Parts))
	if rest, ok := c.find(key); ok && separate && head.files+rest.files <= MaxFiles && head.size+rest.size <= MaxUnpacked {
		return nil
	}
	whole, err := check(io.MultiReader(bytes.NewReader(p.Head), parts))
	if err == nil && separate && whole.files == head.files+whole.packaged {
		c.remember(key, totals{whole.packaged, whole.size - head.size})
	}
	return err
}

func (c *Checker) find(key [sha256.Size]byte) (totals, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, ok := c.checked[key]
	return t, ok
}

func (c *Checker) remember(key [sha256.Size]byte, t totals) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checked == nil || len(c.checked) >= maxChecked {
		c.checked = map[[sha256.Size]byte]totals{}
	}
	c.checked[key] = t
}
