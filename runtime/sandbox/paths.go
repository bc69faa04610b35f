package sandbox

import (
	"strings"
	"unicode/utf8"
)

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

// location is a path that a guest has passed. An error in it is reported only by its lookup, which keeps errors in Linux's order.
type location struct {
	base *node
	path string
	err  errno
}

// checkPath returns an error unless a guest can use a path.
func checkPath(path string) errno {
	switch {
	case len(path) >= maxPath:
		return errnoNameTooLong
	case !utf8.ValidString(path):
		return errnoIlseq
	case strings.Contains(path, "\x00"):
		return errnoInval
	case path == "":
		return errnoNoEnt
	case path[0] == '/':
		return errnoPerm
	}
	return success
}

func (f *files) resolveAt(at location, mode lookup) (place, errno) {
	if at.err != success {
		return place{}, at.err
	}
	return f.resolve(f.startOf(at.base, at.path), at.path, mode)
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

// existingAt is like resolveAt, but the target must exist.
func (f *files) existingAt(at location, mode lookup) (place, errno) {
	p, err := f.resolveAt(at, mode)
	if err != success {
		return p, err
	}
	return p, p.exists()
}

// resolveLink is like resolveAt for the name of a link. A path with a trailing slash must name an existing directory.
func (f *files) resolveLink(at location) (place, errno) {
	p, err := f.resolveAt(at, followSlash)
	if err == success && p.must {
		err = p.exists()
	}
	return p, err
}

func lookupFor(followSymlink bool) lookup {
	if followSymlink {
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

func (f *files) openAt(at location, mode lookup, oflags uint32, writes bool) (*node, errno) {
	switch {
	case oflags&openDirectory != 0 && oflags != openDirectory:
		return nil, errnoInval
	case oflags&openCreate != 0 && oflags&openExclusive != 0:
		mode = followNever | refuseSlash
	case oflags&openCreate != 0:
		mode |= refuseSlash
	}
	p, err := f.resolveAt(at, mode)
	if err != success {
		return nil, err
	}
	return f.open(p, oflags, writes)
}

// close ends the use of a node by a descriptor.
func (f *files) close(n *node) {
	if !n.isDir() {
		n.opened--
		f.drop(n)
	}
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

func (f *files) mkdirAt(at location) errno {
	p, err := f.resolveAt(at, followNever)
	if err != success {
		return err
	}
	if p.node != nil {
		return errnoExist
	}
	_, err = f.create(p, kindDirectory)
	return err
}

func (f *files) rmdirAt(at location) errno {
	p, err := f.existingAt(at, followNever)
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
	f.remove(p)
	return success
}

func (f *files) unlinkAt(at location) errno {
	p, err := f.existingAt(at, followSlash)
	if err != success {
		return err
	}
	if p.node.isDir() {
		return errnoIsDir
	}
	f.remove(p)
	return success
}

func (f *files) linkAt(source, target location) errno {
	from, err := f.resolveLink(source)
	if err != success {
		return err
	}
	to, err := f.resolveLink(target)
	if err != success {
		return err
	}
	return f.hardLink(from, to)
}

func (f *files) symlinkAt(target string, at location) errno {
	p, err := f.resolveLink(at)
	if err != success {
		return err
	}
	return f.symlink(target, p)
}

func (f *files) readlinkAt(at location) (string, errno) {
	p, err := f.existingAt(at, followSlash)
	if err != success {
		return "", err
	}
	if p.node.kind != kindSymlink {
		return "", errnoInval
	}
	return f.target(p.node), success
}

func (f *files) renameAt(source, target location) errno {
	from, err := f.resolveAt(source, followNever)
	if err != success {
		return err
	}
	to, err := f.resolveAt(target, followNever)
	if err != success {
		return err
	}
	return f.rename(from, to)
}
