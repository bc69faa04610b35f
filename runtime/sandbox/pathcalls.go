package sandbox

// This file has the functions of WASI preview 1 that take a path.

// locate reads a path of a call. fd and path are the positions of their arguments.
func (t *descriptors) locate(c wasiCall, fd, path int) location {
	base := t.directory(c.u32(fd))
	if base == nil {
		return location{err: errnoBadf}
	}
	name, err := c.path(path)
	return location{base, name, err}
}

// lookup returns the argument lookupflags, which follows the descriptor in all functions.
func (c wasiCall) lookup() lookup { return lookupFor(c.u32(1)&1 != 0) }

// openAt takes (fd, lookupflags, path, length, oflags, rights, inherited rights, fdflags, *opened).
func (t *descriptors) openAt(c wasiCall) errno {
	oflags, rights := c.u32(4), c.i64(5)
	d := descriptor{flags: c.u32(7)}
	d.reads = rights&rightRead != 0 || rights&rightWrite == 0
	d.writes = rights&rightWrite != 0 || oflags&(openCreate|openTruncate) != 0
	switch {
	case t.regular(c.u32(0)) != nil:
		return errnoNotDir
	case d.flags&^(flagAppend|flagNonblock) != 0:
		return errnoNotSup
	}
	fd, err := t.freeSlot()
	if err != success {
		return err
	}
	d.node, err = t.files.openAt(t.locate(c, 0, 2), c.lookup(), oflags, d.writes)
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

// statAt takes (fd, lookupflags, path, length, *filestat).
func (t *descriptors) statAt(c wasiCall) errno {
	p, err := t.files.existingAt(t.locate(c, 0, 2), c.lookup())
	if err == success {
		t.putFilestat(c.result(4, filestatSize), p.node)
	}
	return err
}

// setTimesAt takes (fd, lookupflags, path, length, atime, mtime, fstflags).
func (t *descriptors) setTimesAt(c wasiCall) errno {
	p, err := t.files.existingAt(t.locate(c, 0, 2), c.lookup())
	if err != success {
		return err
	}
	return t.files.setTimes(p.node, c.i64(4), c.i64(5), c.u32(6))
}

// mkdirAt takes (fd, path, length).
func (t *descriptors) mkdirAt(c wasiCall) errno { return t.files.mkdirAt(t.locate(c, 0, 1)) }

// rmdirAt takes (fd, path, length).
func (t *descriptors) rmdirAt(c wasiCall) errno { return t.files.rmdirAt(t.locate(c, 0, 1)) }

// unlinkAt takes (fd, path, length).
func (t *descriptors) unlinkAt(c wasiCall) errno { return t.files.unlinkAt(t.locate(c, 0, 1)) }

// linkAt takes (fd, lookupflags, path, length, new fd, new path, length).
func (t *descriptors) linkAt(c wasiCall) errno {
	if c.lookup() == followAlways {
		return errnoInval
	}
	if t.directory(c.u32(4)) == nil {
		return errnoBadf
	}
	return t.files.linkAt(t.locate(c, 0, 2), t.locate(c, 4, 5))
}

// symlinkAt takes (target, length, fd, path, length).
func (t *descriptors) symlinkAt(c wasiCall) errno {
	target, err := c.path(0)
	if err != success {
		return err
	}
	return t.files.symlinkAt(target, t.locate(c, 2, 3))
}

// readlinkAt takes (fd, path, length, buffer, length, *used). It truncates a target that does not fit.
func (t *descriptors) readlinkAt(c wasiCall) errno {
	target, err := t.files.readlinkAt(t.locate(c, 0, 1))
	if err == success {
		c.put32(5, copy(c.buffer(3), target))
	}
	return err
}

// renameAt takes (fd, path, length, new fd, new path, length).
func (t *descriptors) renameAt(c wasiCall) errno {
	if t.directory(c.u32(3)) == nil {
		return errnoBadf
	}
	return t.files.renameAt(t.locate(c, 0, 1), t.locate(c, 3, 4))
}
