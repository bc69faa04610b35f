package sandbox

import (
	"io/fs"
	"math"
	"sort"
	"strings"
	"time"

	wazerosys "github.com/tetratelabs/wazero/experimental/sys"
	"github.com/tetratelabs/wazero/sys"

	"github.com/windrow-dev/windrow/runtime/record"
)

// Limits for the files of an attempt, in addition to the memory limit.
const (
	maxFiles = 65_536 // files and directories
	maxOpen  = 1024   // open at the same time
	maxPath  = 4096   // bytes
	maxName  = 255    // bytes
)

// files is the file system of an attempt. It is in memory, starts with an empty
// directory /tmp, and is cleared after the attempt. It implements wazero's FS
// without links and symbolic links.
type files struct {
	wazerosys.UnimplementedFS

	memory *memory
	log    *record.Log // for times
	root   *node
	began  int64 // start of the attempt, in nanoseconds since 1970
	dirty  bool  // the attempt has changed something
	count  int   // number of nodes
	open   int   // number of open handles of the instance, including the root
	next   uint64
}

// node is a file or a directory.
type node struct {
	ino    uint64
	parent *node // nil for the root and for removed nodes
	mtime  int64 // nanoseconds since 1970, or atBeginning
	atime  int64
	opened int // number of open handles

	size   int64
	blocks []uint32

	entries map[string]*entry // nil for a file
	order   []*entry          // oldest first; removed entries have no node
	gone    int               // number of removed entries in order
}

// atBeginning stands for the start time of the attempt. 0 cannot do so, because
// programs set it to create reproducible archives.
const atBeginning = math.MinInt64

// entry is a name in a directory.
type entry struct {
	name string
	node *node
	age  uint64 // increases from entry to entry
}

func newFiles(m *memory) *files {
	f := &files{memory: m, log: &record.Log{}, root: &node{}}
	f.createTree()
	return f
}

// createTree creates the files with which each attempt starts. The root is always
// the same node, because an instance that runs many attempts keeps it open.
func (f *files) createTree() {
	f.count, f.next, f.dirty = 0, 0, false
	*f.root = *f.newNode(true)
	f.link(f.root, "tmp", f.newNode(true))
}

// reset prepares the files for an attempt. It does nothing if the previous
// attempt changed no file.
func (f *files) reset(began time.Time) {
	f.began = began.UnixNano()
	if f.dirty {
		f.createTree()
	}
}

func (f *files) newNode(dir bool) *node {
	f.count++
	f.next++
	n := &node{ino: f.next, mtime: atBeginning, atime: atBeginning}
	if dir {
		n.entries = map[string]*entry{}
	}
	return n
}

// link adds a node to a directory under a new name.
func (f *files) link(dir *node, name string, n *node) {
	f.next++
	e := &entry{name: name, node: n, age: f.next}
	dir.entries[name] = e
	dir.order = append(dir.order, e)
	n.parent = dir
}

// unlink removes a name. The node exists until its last handle is closed.
func (f *files) unlink(dir *node, name string) {
	e := dir.entries[name]
	delete(dir.entries, name)
	e.node.parent, e.node = nil, nil
	dir.gone++
	if dir.gone <= len(dir.order)/2 {
		return
	}
	kept := make([]*entry, 0, len(dir.order)-dir.gone)
	for _, e := range dir.order {
		if e.node != nil {
			kept = append(kept, e)
		}
	}
	dir.order, dir.gone = kept, 0
}

// drop frees a node that has neither a name nor an open handle.
func (f *files) drop(n *node) {
	if n.parent != nil || n.opened > 0 || n == f.root {
		return
	}
	for _, b := range n.blocks {
		f.memory.release(b)
	}
	n.blocks, n.size = nil, 0
	f.count--
}

// changed records that the content of a node has changed.
func (f *files) changed(n *node) {
	f.dirty = true
	n.mtime = f.log.Number(record.WallClock, time.Now().UnixNano())
}

// place is the target of a path: an entry of a directory, or the root, which
// has no dir.
type place struct {
	dir  *node
	name string
	node *node // nil if the name does not exist
	must bool  // the path ends with a slash, so the target must be a directory
}

// find resolves a path from the root. All parts except the last one must exist.
func (f *files) find(path string) (place, wazerosys.Errno) {
	if len(path) > maxPath {
		return place{}, wazerosys.ENAMETOOLONG
	}
	p := place{node: f.root, must: strings.HasSuffix(path, "/")}
	for part := range strings.SplitSeq(path, "/") {
		switch {
		case part == "" || part == "." && p.node != nil:
			p.must = p.must || part == "."
			continue
		case part == "..": // never happens, because wazero resolves it
			return place{}, wazerosys.EPERM
		case len(part) > maxName:
			return place{}, wazerosys.ENAMETOOLONG
		case p.node == nil:
			return place{}, wazerosys.ENOENT
		case p.node.entries == nil:
			return place{}, wazerosys.ENOTDIR
		}
		p.dir, p.name = p.node, part
		p.node = nil
		if e := p.dir.entries[part]; e != nil {
			p.node = e.node
		}
	}
	if p.must && p.node != nil && p.node.entries == nil {
		return p, wazerosys.ENOTDIR
	}
	return p, 0
}

// existing works like find, but returns ENOENT if the target does not exist.
func (f *files) existing(path string) (place, wazerosys.Errno) {
	p, errno := f.find(path)
	if errno == 0 && p.node == nil {
		errno = wazerosys.ENOENT
	}
	return p, errno
}

// OpenFile implements FS.
func (f *files) OpenFile(path string, flag wazerosys.Oflag, _ fs.FileMode) (wazerosys.File, wazerosys.Errno) {
	p, errno := f.find(path)
	if errno != 0 && (p.node == nil || flag&wazerosys.O_CREAT == 0) {
		return nil, errno
	}
	access := flag & (wazerosys.O_RDWR | wazerosys.O_WRONLY)
	switch {
	case p.must && flag&wazerosys.O_CREAT != 0:
		return nil, wazerosys.EISDIR
	case p.node == nil && flag&wazerosys.O_CREAT == 0:
		return nil, wazerosys.ENOENT
	case p.node != nil && flag&wazerosys.O_CREAT != 0 && flag&wazerosys.O_EXCL != 0:
		return nil, wazerosys.EEXIST
	case p.node != nil && p.node.entries != nil && (access != 0 || flag&(wazerosys.O_CREAT|wazerosys.O_TRUNC) != 0):
		return nil, wazerosys.EISDIR
	case p.node != nil && p.node.entries == nil && flag&wazerosys.O_DIRECTORY != 0:
		return nil, wazerosys.ENOTDIR
	case f.open >= maxOpen || p.node == nil && f.count >= maxFiles:
		return nil, wazerosys.EIO // wazero has no better code
	}
	if p.node == nil {
		p.node = f.newNode(false)
		f.link(p.dir, p.name, p.node)
		f.changed(p.node)
		f.changed(p.dir)
	}
	h := &handle{files: f, node: p.node, reads: access != wazerosys.O_WRONLY, writes: access != 0, appends: flag&wazerosys.O_APPEND != 0}
	if flag&wazerosys.O_TRUNC != 0 {
		_ = f.resize(p.node, 0)
	}
	f.open++
	p.node.opened++
	return h, 0
}

// Stat implements FS.
func (f *files) Stat(path string) (sys.Stat_t, wazerosys.Errno) {
	p, errno := f.existing(path)
	if errno != 0 {
		return sys.Stat_t{}, errno
	}
	return f.stat(p.node), 0
}

// Lstat implements FS.
func (f *files) Lstat(path string) (sys.Stat_t, wazerosys.Errno) { return f.Stat(path) }

func (f *files) stat(n *node) sys.Stat_t {
	st := sys.Stat_t{Dev: 1, Ino: n.ino, Mode: 0o600, Nlink: 1, Size: n.size, Mtim: n.mtime, Atim: n.atime}
	if n.entries != nil {
		st.Mode = fs.ModeDir | 0o700
	}
	if st.Mtim == atBeginning {
		st.Mtim = f.log.Number(record.WallClock, f.began)
	}
	if st.Atim == atBeginning {
		st.Atim = st.Mtim
	}
	st.Ctim = st.Mtim
	if n.parent == nil && n != f.root { // removed; programs that lock files check for this
		st.Nlink = 0
	}
	return st
}

// Mkdir implements FS.
func (f *files) Mkdir(path string, _ fs.FileMode) wazerosys.Errno {
	p, errno := f.find(path)
	switch {
	case p.node != nil:
		return wazerosys.EEXIST
	case errno != 0:
		return errno
	case f.count >= maxFiles:
		return wazerosys.EIO
	}
	dir := f.newNode(true)
	f.link(p.dir, p.name, dir)
	f.changed(dir)
	f.changed(p.dir)
	return 0
}

// Rmdir implements FS.
func (f *files) Rmdir(path string) wazerosys.Errno {
	p, errno := f.existing(path)
	switch {
	case errno != 0:
		return errno
	case p.dir == nil:
		return wazerosys.EINVAL
	case p.node.entries == nil:
		return wazerosys.ENOTDIR
	case len(p.node.entries) > 0:
		return wazerosys.ENOTEMPTY
	}
	f.remove(p)
	return 0
}

// Unlink implements FS.
func (f *files) Unlink(path string) wazerosys.Errno {
	p, errno := f.existing(path)
	switch {
	case errno != 0:
		return errno
	case p.node.entries != nil:
		return wazerosys.EISDIR
	}
	f.remove(p)
	return 0
}

func (f *files) remove(p place) {
	f.unlink(p.dir, p.name)
	f.changed(p.dir)
	f.drop(p.node)
}

// Rename implements FS.
func (f *files) Rename(from, to string) wazerosys.Errno {
	old, errno := f.existing(from)
	if errno != 0 {
		return errno
	}
	target, errno := f.find(to)
	if errno != 0 && target.node == nil { // movable reports a slash after the name of a file
		return errno
	}
	if errno := movable(old, target); errno != 0 || old.node == target.node {
		return errno
	}
	if target.node != nil {
		f.remove(target)
	}
	f.unlink(old.dir, old.name)
	f.link(target.dir, target.name, old.node)
	f.changed(old.dir)
	f.changed(target.dir)
	return 0
}

// movable returns an error if a rename is not possible.
func movable(old, target place) wazerosys.Errno {
	isDir := old.node.entries != nil
	switch {
	case old.dir == nil || target.dir == nil:
		return wazerosys.EINVAL
	case !isDir && target.must:
		return wazerosys.ENOTDIR
	case old.node == target.node:
		return 0
	}
	for up := target.dir; isDir && up != nil; up = up.parent {
		if up == old.node {
			return wazerosys.EINVAL
		}
	}
	for up := old.dir; up != nil; up = up.parent {
		if up == target.node {
			return wazerosys.ENOTEMPTY
		}
	}
	switch {
	case target.node == nil:
		return 0
	case isDir && target.node.entries == nil:
		return wazerosys.ENOTDIR
	case !isDir && target.node.entries != nil:
		return wazerosys.EISDIR
	case len(target.node.entries) > 0:
		return wazerosys.ENOTEMPTY
	}
	return 0
}

// Readlink implements FS. It reports that the path is not a symbolic link,
// which programs that resolve paths expect.
func (f *files) Readlink(path string) (string, wazerosys.Errno) {
	_, errno := f.existing(path)
	if errno == 0 {
		errno = wazerosys.EINVAL
	}
	return "", errno
}

// Chmod implements FS. It changes nothing, because WASI has no permissions.
func (f *files) Chmod(path string, _ fs.FileMode) wazerosys.Errno {
	_, errno := f.existing(path)
	return errno
}

// Utimens implements FS.
func (f *files) Utimens(path string, atim, mtim int64) wazerosys.Errno {
	p, errno := f.existing(path)
	if errno == 0 {
		f.setTimes(p.node, atim, mtim)
	}
	return errno
}

func (f *files) setTimes(n *node, atim, mtim int64) {
	f.dirty = true
	if atim != wazerosys.UTIME_OMIT {
		n.atime = atim
	}
	if mtim != wazerosys.UTIME_OMIT {
		n.mtime = mtim
	}
}

// list returns at most the given number of entries that are newer than the
// given age.
func (n *node) list(after uint64, limit int) []*entry {
	var found []*entry
	from := sort.Search(len(n.order), func(i int) bool { return n.order[i].age > after })
	for _, e := range n.order[from:] {
		if len(found) == limit {
			break
		}
		if e.node != nil {
			found = append(found, e)
		}
	}
	return found
}
