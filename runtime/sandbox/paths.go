package sandbox

import "strings"

// maxSymlinks limits the symbolic links that one lookup follows, as on Linux.
const maxSymlinks = 40

// place is the target of a path.
type place struct {
	dir  *node // nil if the path ends with "." or "..", which name no entry
	name string
	node *node // nil if the name does not exist
	must bool  // the path ends with a slash, so the target must be a directory
}

// lookup says how to treat the last component of a path.
type lookup uint8

const (
	followSlash lookup = 1 << iota // follow a symbolic link if the path ends with a slash, like lstat
	followName                     // follow it if the path does not
	refuseSlash                    // fail before looking for a name with a slash, like open with O_CREAT

	followNever  lookup = 0                        // like rename
	followAlways        = followSlash | followName // like stat
)

// resolve looks up a relative path. All components except the last must exist. Neither ".." nor a symbolic
// link can leave base, like openat2 with RESOLVE_BENEATH.
func (f *files) resolve(base *node, path string, mode lookup) (place, errno) {
	p := place{node: base}
	for followed := 0; path != ""; {
		name, rest, slash := strings.Cut(path, "/")
		path = strings.TrimLeft(rest, "/")
		namesEntry := p.node != nil && p.node.isDir() && name != "." && name != ".."
		if mode&refuseSlash != 0 && path == "" && slash && namesEntry {
			return place{}, errnoIsDir
		}
		var err errno
		if p, err = step(base, p.node, name); err != success {
			return place{}, err
		}
		p.must = slash
		follows := path != "" || mode&followSlash != 0 && slash || mode&followName != 0 && !slash
		if p.node == nil || p.node.kind != kindSymlink || !follows {
			continue
		}
		followed++
		if followed > maxSymlinks {
			return place{}, errnoLoop
		}
		if slash {
			path = "/" + path
		}
		path = f.target(p.node) + path
		p = place{node: p.dir}
	}
	return p, success
}

// step looks up one component in a directory.
func step(base, dir *node, name string) (place, errno) {
	switch {
	case dir == nil:
		return place{}, errnoNoEnt
	case !dir.isDir():
		return place{}, errnoNotDir
	case len(name) > maxName:
		return place{}, errnoNameTooLong
	case name == ".":
		return place{name: name, node: dir}, success
	case name == ".." && dir == base:
		return place{}, errnoPerm
	case name == "..":
		return place{name: name, node: dir.parent}, success
	case dir.links == 0: // it was removed while it was open
		return place{}, errnoNoEnt
	}
	p := place{dir: dir, name: name}
	if e := dir.entries[name]; e != nil {
		p.node = e.node
	}
	return p, success
}

// exists returns an error unless the place has a node that fits its path.
func (p place) exists() errno {
	switch {
	case p.node == nil:
		return errnoNoEnt
	case p.must && !p.node.isDir():
		return errnoNotDir
	}
	return success
}

// find resolves a path that the host has chosen, from the root.
func (f *files) find(path string) (place, errno) {
	return f.resolve(f.root, strings.TrimLeft(path, "/"), followNever)
}

// existing is like find, but the target must exist.
func (f *files) existing(path string) (place, errno) {
	p, err := f.find(path)
	if err != success {
		return p, err
	}
	return p, p.exists()
}

// resolve looks up the path of a call. fd and path are the positions of their arguments.
func (t *descriptors) resolve(c wasiCall, fd, path int, mode lookup) (place, errno) {
	base := t.directory(c.u32(fd))
	if base == nil {
		return place{}, errnoBadf
	}
	name, err := c.path(path)
	if err != success {
		return place{}, err
	}
	return t.files.resolve(t.files.startOf(base, name), name, mode)
}

// startOf returns the directory in which a guest's lookup begins. WASI has no working directory: C, Rust and Go all turn
// "in.svg" into "/in.svg" before they call the host. So with inTmp, a lookup starts in /tmp, unless only the root has the
// name. If both have it, /tmp wins: a file that an earlier step has shared must not hide one that the call names.
func (f *files) startOf(base *node, path string) *node {
	if !f.inTmp || base != f.root {
		return base
	}
	first, _, _ := strings.Cut(path, "/")
	tmp := f.root.entries["tmp"]
	if tmp == nil || first == "tmp" {
		return base
	}
	if f.root.entries[first] != nil && tmp.node.entries[first] == nil {
		return base
	}
	return tmp.node
}

// existing is like resolve with the call's first descriptor, but the target must exist.
func (t *descriptors) existing(c wasiCall, path int, mode lookup) (place, errno) {
	p, err := t.resolve(c, 0, path, mode)
	if err != success {
		return p, err
	}
	return p, p.exists()
}

// resolveLink is like resolve for the name of a link. A path with a trailing slash must name an existing directory.
func (t *descriptors) resolveLink(c wasiCall, fd, path int) (place, errno) {
	p, err := t.resolve(c, fd, path, followSlash)
	if err == success && p.must {
		err = p.exists()
	}
	return p, err
}

// lookup returns the argument lookupflags, which follows the descriptor in all functions.
func (c wasiCall) lookup() lookup {
	if c.u32(1)&1 != 0 {
		return followAlways
	}
	return followSlash
}

// The oflags of path_open.
const (
	openCreate = 1 << iota
	openDirectory
	openExclusive
	openTruncate
)

// openAt takes (fd, lookupflags, path, length, oflags, rights, inherited rights, fdflags, *opened).
func (t *descriptors) openAt(c wasiCall) errno {
	mode, oflags, rights := c.lookup(), c.u32(4), c.i64(5)
	d := descriptor{flags: c.u32(7)}
	d.reads = rights&rightRead != 0 || rights&rightWrite == 0
	d.writes = rights&rightWrite != 0 || oflags&(openCreate|openTruncate) != 0
	switch {
	case t.regular(c.u32(0)) != nil:
		return errnoNotDir
	case d.flags&^(flagAppend|flagNonblock) != 0:
		return errnoNotSup
	case oflags&openDirectory != 0 && oflags != openDirectory:
		return errnoInval
	case oflags&openCreate != 0 && oflags&openExclusive != 0:
		mode = followNever | refuseSlash
	case oflags&openCreate != 0:
		mode |= refuseSlash
	}
	fd, err := t.freeSlot()
	if err != success {
		return err
	}
	p, err := t.resolve(c, 0, 2, mode)
	if err != success {
		return err
	}
	d.node, err = t.files.open(p, oflags, d.writes)
	if err != success {
		return err
	}
	if d.node.isDir() {
		d.flags = 0
	} else {
		d.node.opened++
	}
	t.table[fd] = d
	c.put32(8, fd)
	return success
}

// open returns the node at a place, after creating or truncating it as the flags ask.
func (f *files) open(p place, oflags uint32, writes bool) (*node, errno) {
	if oflags&openCreate != 0 {
		switch {
		case p.node == nil:
			return f.create(p, kindFile)
		case oflags&openExclusive != 0:
			return nil, errnoExist
		}
	}
	switch err := p.exists(); {
	case err != success:
		return nil, err
	case p.node.kind == kindSymlink:
		return nil, errnoLoop
	case p.node.isDir() && writes:
		return nil, errnoIsDir
	case !p.node.isDir() && oflags&openDirectory != 0:
		return nil, errnoNotDir
	case oflags&openTruncate != 0:
		return p.node, f.resize(p.node, 0)
	}
	return p.node, success
}

// statAt takes (fd, lookupflags, path, length, *filestat).
func (t *descriptors) statAt(c wasiCall) errno {
	p, err := t.existing(c, 2, c.lookup())
	if err == success {
		t.putFilestat(c.result(4, filestatSize), p.node)
	}
	return err
}

// setTimesAt takes (fd, lookupflags, path, length, atime, mtime, fstflags).
func (t *descriptors) setTimesAt(c wasiCall) errno {
	p, err := t.existing(c, 2, c.lookup())
	if err != success {
		return err
	}
	return t.files.setTimes(p.node, c.i64(4), c.i64(5), c.u32(6))
}

// mkdirAt takes (fd, path, length).
func (t *descriptors) mkdirAt(c wasiCall) errno {
	p, err := t.resolve(c, 0, 1, followNever)
	if err != success {
		return err
	}
	if p.node != nil {
		return errnoExist
	}
	_, err = t.files.create(p, kindDirectory)
	return err
}

// rmdirAt takes (fd, path, length).
func (t *descriptors) rmdirAt(c wasiCall) errno {
	p, err := t.existing(c, 1, followNever)
	switch {
	case err != success:
		return err
	case p.dir == nil:
		return errnoInval
	case !p.node.isDir():
		return errnoNotDir
	case len(p.node.entries) > 0:
		return errnoNotEmpty
	}
	t.files.remove(p)
	return success
}

// unlinkAt takes (fd, path, length).
func (t *descriptors) unlinkAt(c wasiCall) errno {
	p, err := t.existing(c, 1, followSlash)
	if err != success {
		return err
	}
	if p.node.isDir() {
		return errnoIsDir
	}
	t.files.remove(p)
	return success
}

// linkAt takes (fd, lookupflags, path, length, new fd, new path, length).
func (t *descriptors) linkAt(c wasiCall) errno {
	if c.lookup() == followAlways {
		return errnoInval
	}
	if t.directory(c.u32(4)) == nil {
		return errnoBadf
	}
	from, err := t.resolveLink(c, 0, 2)
	if err != success {
		return err
	}
	to, err := t.resolveLink(c, 4, 5)
	if err != success {
		return err
	}
	return t.files.hardLink(from, to)
}

// symlinkAt takes (target, length, fd, path, length).
func (t *descriptors) symlinkAt(c wasiCall) errno {
	target, err := c.path(0)
	if err != success {
		return err
	}
	p, err := t.resolveLink(c, 2, 3)
	if err != success {
		return err
	}
	return t.files.symlink(target, p)
}

// readlinkAt takes (fd, path, length, buffer, length, *used). It truncates a target that does not fit.
func (t *descriptors) readlinkAt(c wasiCall) errno {
	p, err := t.existing(c, 1, followSlash)
	if err != success {
		return err
	}
	if p.node.kind != kindSymlink {
		return errnoInval
	}
	c.put32(5, t.files.read(p.node, c.buffer(3), 0))
	return success
}

// renameAt takes (fd, path, length, new fd, new path, length).
func (t *descriptors) renameAt(c wasiCall) errno {
	if t.directory(c.u32(3)) == nil {
		return errnoBadf
	}
	from, err := t.resolve(c, 0, 1, followNever)
	if err != success {
		return err
	}
	to, err := t.resolve(c, 3, 4, followNever)
	if err != success {
		return err
	}
	return t.files.rename(from, to)
}
