package sandbox

import "github.com/windrow-dev/windrow/runtime/component/wasi"

// componentFiles implements wasi.FileSystem with the operations that preview 1 uses.
type componentFiles struct{ files *files }

func locationOf(p wasi.Path) location {
	dir, _ := p.Dir.(componentFile) // there is no other File
	if !dir.node.isDir() {
		return location{err: errnoNotDir}
	}
	return location{dir.node, p.Name, checkPath(p.Name)}
}

func (c componentFiles) Root() wasi.File { return componentFile{c.files, c.files.root} }

func (c componentFiles) Find(p wasi.Path, follow bool) (wasi.File, wasi.Errno) {
	found, err := c.files.existingAt(locationOf(p), lookupFor(follow))
	return componentFile{c.files, found.node}, wasi.Errno(err)
}

func (c componentFiles) Open(p wasi.Path, follow bool, flags wasi.OpenFlags, writes bool) (wasi.File, wasi.Errno) {
	n, err := c.files.openAt(locationOf(p), lookupFor(follow), uint32(flags), writes)
	return componentFile{c.files, n}, wasi.Errno(err)
}

func (c componentFiles) Mkdir(p wasi.Path) wasi.Errno {
	return wasi.Errno(c.files.mkdirAt(locationOf(p)))
}

func (c componentFiles) Rmdir(p wasi.Path) wasi.Errno {
	return wasi.Errno(c.files.rmdirAt(locationOf(p)))
}

func (c componentFiles) Unlink(p wasi.Path) wasi.Errno {
	return wasi.Errno(c.files.unlinkAt(locationOf(p)))
}

func (c componentFiles) Rename(from, to wasi.Path) wasi.Errno {
	return wasi.Errno(c.files.renameAt(locationOf(from), locationOf(to)))
}

func (c componentFiles) Link(from, to wasi.Path) wasi.Errno {
	return wasi.Errno(c.files.linkAt(locationOf(from), locationOf(to)))
}

func (c componentFiles) Symlink(target string, p wasi.Path) wasi.Errno {
	if err := checkPath(target); err != success {
		return wasi.Errno(err)
	}
	return wasi.Errno(c.files.symlinkAt(target, locationOf(p)))
}

func (c componentFiles) Readlink(p wasi.Path) (string, wasi.Errno) {
	target, err := c.files.readlinkAt(locationOf(p))
	return target, wasi.Errno(err)
}

// componentFile implements wasi.File.
type componentFile struct {
	files *files
	node  *node
}

func (f componentFile) Stat() wasi.FileInfo {
	n := f.node
	return wasi.FileInfo{
		Kind: wasi.FileKind(n.kind), Inode: n.ino, Links: uint64(n.links), Size: uint64(n.size),
		Accessed: uint64(f.files.time(n.atime)), Modified: uint64(f.files.time(n.mtime)),
	}
}

func (f componentFile) ReadAt(p []byte, offset int64) int { return f.files.read(f.node, p, offset) }

func (f componentFile) WriteAt(p []byte, offset int64) wasi.Errno {
	return wasi.Errno(f.files.write(f.node, p, offset))
}

func (f componentFile) Truncate(size int64) wasi.Errno {
	return wasi.Errno(f.files.resize(f.node, size))
}

func (f componentFile) SetTimes(accessed, modified wasi.NewTimestamp) wasi.Errno {
	convert := func(t wasi.NewTimestamp, given, now uint32) (int64, uint32) {
		switch {
		case t.NoChange:
			return 0, 0
		case t.Now:
			return 0, now
		}
		return int64(t.Timestamp.Seconds)*1e9 + int64(t.Timestamp.Nanoseconds), given
	}
	atime, accessFlag := convert(accessed, setAtime, setAtimeNow)
	mtime, modifyFlag := convert(modified, setMtime, setMtimeNow)
	return wasi.Errno(f.files.setTimes(f.node, atime, mtime, accessFlag|modifyFlag))
}

func (f componentFile) NextEntry(after uint64) (name string, kind wasi.FileKind, position uint64) {
	if next := f.node.list(after, 1); len(next) > 0 {
		return next[0].name, wasi.FileKind(next[0].node.kind), next[0].age
	}
	return "", 0, 0
}

func (f componentFile) Retain() {
	if !f.node.isDir() {
		f.node.opened++
	}
}

func (f componentFile) Release() { f.files.close(f.node) }
