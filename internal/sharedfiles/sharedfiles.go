// Package sharedfiles has the format in which files reach an attempt, and in which the steps of a workflow run share them.
//
// A layer contains what one attempt has changed. It is a sequence of changes, each a line of JSON that is followed by the
// content of its file. The files of a run are the result of all its layers, in order. See docs/reference/abi.md.
package sharedfiles

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// Limits.
const (
	MaxLayer   = 64 << 20 // in bytes
	MaxChanges = 10_000   // in one layer
	MaxPath    = 4096     // in bytes
	maxDepth   = 64       // parts of a path in a layer
	maxFile    = 1 << 40  // in bytes; it keeps offsets from overflowing
	maxLine    = 32 << 10 // in bytes
	maxListed  = 100_000  // paths in a Listing
	// maxListedBytes limits the paths of all changes in a Listing together. Each counts as at least leastListed.
	maxListedBytes, leastListed = 32 << 20, 32
)

// Change creates, replaces or deletes a file or a folder. Missing folders above a new one are created, and what is in their
// way is deleted. Deleting a folder also deletes its content.
type Change struct {
	Path     string `json:"path"`               // absolute and clean
	Size     int64  `json:"size,omitempty"`     // of a file, in bytes
	Modified int64  `json:"modified,omitempty"` // of a file, in nanoseconds since 1970
	Folder   bool   `json:"folder,omitempty"`
	Deleted  bool   `json:"deleted,omitempty"`
	Input    bool   `json:"input,omitempty"` // a file of the attempt's own call; no layer has one
}

// Line returns the bytes that precede the content.
func (c *Change) Line() []byte {
	b, _ := json.Marshal(c) // it has only strings and numbers
	return append(b, '\n')
}

// Read calls a function for each change in a sequence of layers. offset is the position of its content, which the function need not read.
func Read(from io.Reader, each func(c *Change, offset int64, content io.Reader) error) error {
	r := bufio.NewReaderSize(from, maxLine)
	for offset := int64(0); ; {
		line, err := r.ReadSlice('\n')
		if errors.Is(err, io.EOF) && len(line) == 0 {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read a change of a file: %w", err)
		}
		var c Change
		if json.Unmarshal(line, &c) != nil || len(c.Path) < 2 || c.Path != path.Join("/", c.Path) || c.Size < 0 || c.Size > maxFile {
			return fmt.Errorf("invalid change of a file: %.100q", line)
		}
		content := &io.LimitedReader{R: r, N: c.Size}
		if err := each(&c, offset+int64(len(line)), content); err != nil {
			return err
		}
		if _, err := r.Discard(int(content.N)); err != nil {
			return fmt.Errorf("read %s: %w", c.Path, err)
		}
		offset += int64(len(line)) + c.Size
	}
}

// Check returns an error if a layer is invalid, or has too many changes.
func Check(layer io.Reader) error {
	n := 0
	return Read(layer, func(c *Change, _ int64, _ io.Reader) error {
		if c.Input {
			return fmt.Errorf("invalid change of the file %.100q: only the host can set input", c.Path)
		}
		if len(c.Path) > MaxPath || strings.Count(c.Path, "/") > maxDepth {
			return fmt.Errorf("cannot share %.100q: a path can have at most %d bytes and %d parts", c.Path, MaxPath, maxDepth)
		}
		n++
		if n > MaxChanges {
			return fmt.Errorf("an attempt can change at most %d shared files: delete those that later steps do not need", MaxChanges)
		}
		return nil
	})
}

// File is a file with the place of its content.
type File struct {
	Change
	Layer  string // digest
	Offset int64
	number int // of its change, among those of all layers
}

// Listing finds the files that remain after some layers. Its zero value is empty.
type Listing struct {
	last     map[string]File // the last change of each path
	emptied  map[string]int  // number of the last change that has deleted the content of a folder
	asFolder map[string]int  // number of the last change that needed a path to be a folder
	changes  int
	bytes    int // see maxListedBytes
}

// ErrTooMany reports that a run has too many files for a Listing.
var ErrTooMany = fmt.Errorf("the run has more than %d files and folders, or has changed them too often", maxListed)

// Add adds the next layer.
func (l *Listing) Add(digest string, layer io.Reader) error {
	return Read(layer, func(c *Change, offset int64, _ io.Reader) error { return l.AddChange(c, digest, offset) })
}

// AddChange adds one change, whose content is at an offset in a blob.
func (l *Listing) AddChange(c *Change, digest string, offset int64) error {
	if l.last == nil {
		l.last, l.emptied, l.asFolder = map[string]File{}, map[string]int{}, map[string]int{}
	}
	l.changes++
	l.bytes += max(len(c.Path), leastListed)
	l.last[c.Path] = File{*c, digest, offset, l.changes}
	if !c.Folder {
		l.emptied[c.Path] = l.changes
	}
	for dir := parent(c.Path); dir != "" && !c.Deleted; dir = parent(dir) {
		l.asFolder[dir] = l.changes
	}
	if len(l.last)+len(l.asFolder) > maxListed || l.bytes > maxListedBytes {
		return ErrTooMany
	}
	return nil
}

// Files returns the files, ordered by their paths.
func (l *Listing) Files() (files []File) {
	for name, f := range l.last { // order: sorted below
		exists := !f.Folder && !f.Deleted && l.asFolder[name] < f.number
		for dir := parent(name); exists && dir != ""; dir = parent(dir) {
			exists = l.emptied[dir] < f.number
		}
		if exists {
			files = append(files, f)
		}
	}
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	return files
}

// parent returns the folder of a clean path, or "" for the root. Unlike path.Dir, it does not read the whole path.
func parent(name string) string { return name[:max(0, strings.LastIndexByte(name, '/'))] }
