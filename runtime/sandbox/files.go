package sandbox

import (
	"math"
	"sort"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/runtime/durable/record"
)

// Limits for the files of an attempt, in addition to the memory limit.
const (
	maxFiles = 65_536 // names of files, directories and links
	maxPath  = 4096   // bytes
	maxName  = 255    // bytes
)

// fileLimit describes a limit that the guest has reached, and what its author can do about it.
type fileLimit string

const (
	limitFiles fileLimit = "the task exceeded the fixed limit of 65,536 files and directories: divide its work among several tasks"
	limitOpen  fileLimit = "the task exceeded the fixed limit of 1,024 open files: close each file when you are done with it"
)

// files is the file system of an attempt. It is in memory, starts with an empty
// directory /tmp, and is cleared after the attempt.
type files struct {
	memory   *memory
	log      *record.Log // for times
	root     *node
	began    int64     // start of the attempt, in nanoseconds since 1970
	dirty    bool      // the attempt has changed something
	exceeded fileLimit // empty unless the attempt was refused a file
	count    int       // number of entries
	next     uint64    // the last inode number or age
	inTmp    bool      // see startOf
}

// nodeKind has the values of WASI's filetype.
type nodeKind uint8

const (
	kindDirectory nodeKind = 3
	kindFile      nodeKind = 4
	kindSymlink   nodeKind = 7
)

// node is an inode.
type node struct {
	kind  nodeKind
	ino   uint64
	links int   // number of its names
	mtime int64 // nanoseconds since 1970, or atBeginning
	atime int64

	// The content of a file, or the target of a symbolic link. It is freed when links and opened are both 0.
	size   int64
	blocks []uint32
	opened int // number of descriptors

	// The fields of a directory.
	parent  *node // nil for the root
	entries map[string]*entry
	order   []*entry // oldest first; removed entries have no node
	gone    int      // number of removed entries in order
}

func (n *node) isDir() bool { return n.kind == kindDirectory }

// atBeginning stands for the start time of the attempt. 0 cannot do so, because
// programs set it to create reproducible archives.
const atBeginning = math.MinInt64

// entry is a name in a directory.
type entry struct {
	name string
	node *node
	age  uint64 // increases from entry to entry
}

// The ages of the two entries that every directory lists first. Those of real entries are higher.
const (
	ageOfDot    = 1
	ageOfDotDot = 2
)

func newFiles(m *memory) *files {
	f := &files{memory: m, log: &record.Log{}}
	f.createTree()
	return f
}

// createTree creates the files with which each attempt starts.
func (f *files) createTree() {
	f.count, f.next, f.dirty = 0, ageOfDotDot, false
	f.root = f.newNode(kindDirectory)
	f.root.links = 1
	f.link(f.root, "tmp", f.newNode(kindDirectory))
}

// reset prepares the files for an attempt. It does nothing if the previous
// attempt changed no file.
func (f *files) reset(began time.Time) {
	f.began = began.UnixNano()
	f.exceeded = ""
	if f.dirty {
		f.createTree()
	}
}

func (f *files) newNode(kind nodeKind) *node {
	f.next++
	n := &node{kind: kind, ino: f.next, mtime: atBeginning, atime: atBeginning}
	if n.isDir() {
		n.entries = map[string]*entry{}
	}
	return n
}

// link adds a node to a directory under a new name.
func (f *files) link(dir *node, name string, n *node) {
	f.next++
	f.count++
	name = strings.Clone(name) // or it would keep the whole path in memory
	e := &entry{name: name, node: n, age: f.next}
	dir.entries[name] = e
	dir.order = append(dir.order, e)
	n.links++
	if n.isDir() {
		n.parent = dir
	}
}

// unlink removes a name. The node exists until its last descriptor is closed.
func (f *files) unlink(dir *node, name string) {
	e := dir.entries[name]
	delete(dir.entries, name)
	f.count--
	e.node.links--
	e.node.parent = nil
	e.node = nil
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

// drop frees a node that has neither a name nor a descriptor.
func (f *files) drop(n *node) {
	if n.links > 0 || n.opened > 0 {
		return
	}
	for _, b := range n.blocks {
		f.memory.release(b)
	}
	n.blocks, n.size = nil, 0
}

// changed records that the content of a node has changed.
func (f *files) changed(n *node) {
	f.dirty = true
	n.mtime = f.now()
}

func (f *files) now() int64 { return f.log.Number(record.WallClock, time.Now().UnixNano()) }

// time returns a node's timestamp as the guest sees it.
func (f *files) time(stored int64) int64 {
	if stored == atBeginning {
		return f.log.Number(record.WallClock, f.began)
	}
	return stored
}

// The fstflags of WASI, which say how to set each time.
const (
	setAtime = 1 << iota
	setAtimeNow
	setMtime
	setMtimeNow
)

func (f *files) setTimes(n *node, atime, mtime int64, flags uint32) errno {
	has := func(all uint32) bool { return flags&all == all }
	if has(setAtime|setAtimeNow) || has(setMtime|setMtimeNow) {
		return errnoInval
	}
	f.dirty = true
	switch {
	case has(setAtime):
		n.atime = atime
	case has(setAtimeNow):
		n.atime = f.now()
	}
	switch {
	case has(setMtime):
		n.mtime = mtime
	case has(setMtimeNow):
		n.mtime = f.now()
	}
	return success
}

// add gives a node a name that does not exist yet.
func (f *files) add(p place, n *node) errno {
	if f.count >= maxFiles {
		f.exceeded = limitFiles
		return errnoNoSpace
	}
	f.link(p.dir, p.name, n)
	f.changed(p.dir)
	return success
}

// create adds an empty node under a name that does not exist yet.
func (f *files) create(p place, kind nodeKind) (*node, errno) {
	n := f.newNode(kind)
	if err := f.add(p, n); err != success {
		return nil, err
	}
	n.atime, n.mtime = p.dir.mtime, p.dir.mtime
	return n, success
}

func (f *files) hardLink(from, to place) errno {
	switch {
	case from.node == nil:
		return errnoNoEnt
	case to.node != nil:
		return errnoExist
	case from.node.isDir():
		return errnoPerm
	}
	return f.add(to, from.node)
}

// symlink stores the target like the content of a file, so that it counts towards the memory limit.
func (f *files) symlink(target string, p place) errno {
	if p.node != nil {
		return errnoExist
	}
	n := f.newNode(kindSymlink)
	defer f.drop(n) // unless it gets its name
	if err := f.write(n, []byte(target), 0); err != success {
		return err
	}
	return f.add(p, n)
}

// target returns the relative path that a symbolic link points to.
func (f *files) target(link *node) string {
	b := make([]byte, link.size)
	f.read(link, b, 0)
	return string(b)
}

func (f *files) remove(p place) {
	f.unlink(p.dir, p.name)
	f.changed(p.dir)
	f.drop(p.node)
}

func (f *files) rename(from, to place) errno {
	if err := movable(from, to); err != success || from.node == to.node {
		return err
	}
	if to.node != nil {
		f.remove(to)
	}
	f.unlink(from.dir, from.name)
	f.link(to.dir, to.name, from.node)
	f.changed(from.dir)
	f.changed(to.dir)
	return success
}

// movable returns an error if a rename is not possible. If there are several reasons, the order of the
// checks picks the one that Linux reports.
func movable(from, to place) errno {
	switch {
	case from.dir == nil || to.dir == nil:
		return errnoBusy
	case from.node == nil:
		return errnoNoEnt
	case to.dir.within(from.node):
		return errnoInval
	case from.dir.within(to.node):
		return errnoNotEmpty
	case !from.node.isDir() && (from.must || to.must):
		return errnoNotDir
	case to.node == nil || to.node == from.node:
		return success
	case from.node.isDir() && !to.node.isDir():
		return errnoNotDir
	case !from.node.isDir() && to.node.isDir():
		return errnoIsDir
	case len(to.node.entries) > 0:
		return errnoNotEmpty
	}
	return success
}

// within reports whether a directory is the given node, or lies below it.
func (n *node) within(ancestor *node) bool {
	for up := n; up != nil; up = up.parent {
		if up == ancestor {
			return true
		}
	}
	return false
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

// read copies the bytes of a file from an offset.
func (f *files) read(n *node, p []byte, off int64) (read int) {
	if off >= n.size {
		return 0
	}
	p = p[:min(int64(len(p)), n.size-off)]
	for len(p) > 0 {
		b := f.memory.block(n.blocks[off/blockSize])
		done := copy(p, b[off%blockSize:])
		p, off, read = p[done:], off+int64(done), read+done
	}
	return read
}

// write writes bytes at an offset. If there is not enough memory, it writes
// nothing.
func (f *files) write(n *node, p []byte, off int64) errno {
	end := off + int64(len(p))
	switch {
	case off < 0 || end < 0:
		return errnoInval
	case len(p) == 0:
		return success
	}
	if err := f.resize(n, max(end, n.size)); err != success {
		return err
	}
	for len(p) > 0 {
		b := f.memory.block(n.blocks[off/blockSize])
		done := copy(b[off%blockSize:], p)
		p, off = p[done:], off+int64(done)
	}
	return success
}

// resize truncates a file or extends it with zeros. The zeros use as much
// memory as other bytes.
func (f *files) resize(n *node, size int64) errno {
	if size > f.memory.limit {
		f.memory.refused = true
		return errnoNoSpace
	}
	need := int((size + blockSize - 1) / blockSize)
	if more := need - len(n.blocks); more > 0 {
		if !f.memory.canAllocate(int64(more)) {
			f.memory.refused = true
			return errnoNoSpace
		}
		for range more {
			n.blocks = append(n.blocks, f.memory.take())
		}
		f.memory.grown()
	}
	for _, b := range n.blocks[need:] {
		f.memory.release(b)
	}
	n.blocks = n.blocks[:need]
	if rest := size % blockSize; rest > 0 && size < n.size {
		clear(f.memory.block(n.blocks[need-1])[rest:])
	}
	n.size = size
	f.changed(n)
	return success
}
