package sandbox

import (
	"io"
	"io/fs"

	wazerosys "github.com/tetratelabs/wazero/experimental/sys"
	"github.com/tetratelabs/wazero/sys"
)

// handle is an open file or directory. It implements wazero's File.
type handle struct {
	wazerosys.UnimplementedFile

	files   *files
	node    *node
	at      int64
	listed  uint64 // age of the last entry that Readdir returned
	reads   bool
	writes  bool
	appends bool
	closed  bool
}

// Ino implements File.
func (h *handle) Ino() (sys.Inode, wazerosys.Errno) { return h.node.ino, 0 }

// IsDir implements File.
func (h *handle) IsDir() (bool, wazerosys.Errno) { return h.node.entries != nil, 0 }

// IsAppend implements File.
func (h *handle) IsAppend() bool { return h.appends }

// SetAppend implements File.
func (h *handle) SetAppend(on bool) wazerosys.Errno {
	if h.node.entries != nil {
		return wazerosys.EISDIR
	}
	h.appends = on
	return 0
}

// Stat implements File.
func (h *handle) Stat() (sys.Stat_t, wazerosys.Errno) { return h.files.stat(h.node), 0 }

// check returns an error if the handle cannot be read or written. allowed
// reports whether it was opened for that operation.
func (h *handle) check(allowed bool) wazerosys.Errno {
	switch {
	case h.node.entries != nil:
		return wazerosys.EISDIR
	case h.closed || !allowed:
		return wazerosys.EBADF
	}
	return 0
}

// Read implements File.
func (h *handle) Read(p []byte) (int, wazerosys.Errno) {
	n, errno := h.Pread(p, h.at)
	h.at += int64(n)
	return n, errno
}

// Pread implements File.
func (h *handle) Pread(p []byte, off int64) (int, wazerosys.Errno) {
	if errno := h.check(h.reads); errno != 0 {
		return 0, errno
	}
	if off < 0 {
		return 0, wazerosys.EINVAL
	}
	return h.files.read(h.node, p, off), 0
}

// Write implements File.
func (h *handle) Write(p []byte) (int, wazerosys.Errno) {
	if h.appends {
		h.at = h.node.size
	}
	n, errno := h.Pwrite(p, h.at)
	h.at += int64(n)
	return n, errno
}

// Pwrite implements File. As on Linux, it always appends to a file that was
// opened for appending.
func (h *handle) Pwrite(p []byte, off int64) (int, wazerosys.Errno) {
	if errno := h.check(h.writes); errno != 0 {
		return 0, errno
	}
	if h.appends {
		off = h.node.size
	}
	if off < 0 {
		return 0, wazerosys.EINVAL
	}
	if len(p) == 0 {
		return 0, 0
	}
	return h.files.write(h.node, p, off)
}

// position is an offset in a file, in bytes. This type exists because go vet
// expects a method Seek with int64 to return an error, like io.Seeker.
type position = int64

// Seek implements File.
func (h *handle) Seek(offset position, whence int) (position, wazerosys.Errno) {
	if h.node.entries != nil {
		if offset != 0 || whence != io.SeekStart {
			return 0, wazerosys.EINVAL
		}
		h.listed = 0
		return 0, 0
	}
	switch whence {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += h.at
	case io.SeekEnd:
		offset += h.node.size
	default:
		return 0, wazerosys.EINVAL
	}
	if offset < 0 {
		return 0, wazerosys.EINVAL
	}
	h.at = offset
	return offset, 0
}

// Truncate implements File.
func (h *handle) Truncate(size int64) wazerosys.Errno {
	if errno := h.check(true); errno != 0 {
		return errno
	}
	if size < 0 || !h.writes {
		return wazerosys.EINVAL
	}
	return h.files.resize(h.node, size)
}

// Readdir implements File.
func (h *handle) Readdir(n int) ([]wazerosys.Dirent, wazerosys.Errno) {
	switch {
	case h.node.entries == nil:
		return nil, wazerosys.EBADF
	case h.node.parent == nil && h.node != h.files.root:
		return nil, wazerosys.ENOENT // the directory was removed
	case n <= 0:
		n = maxFiles
	}
	found := h.node.list(h.listed, n)
	list := make([]wazerosys.Dirent, len(found))
	for i, e := range found {
		list[i] = wazerosys.Dirent{Ino: e.node.ino, Name: e.name}
		if e.node.entries != nil {
			list[i].Type = fs.ModeDir
		}
		h.listed = e.age
	}
	return list, 0
}

// Sync implements File.
func (h *handle) Sync() wazerosys.Errno { return 0 }

// Datasync implements File.
func (h *handle) Datasync() wazerosys.Errno { return 0 }

// Utimens implements File.
func (h *handle) Utimens(atim, mtim int64) wazerosys.Errno {
	h.files.setTimes(h.node, atim, mtim)
	return 0
}

// Close implements File.
func (h *handle) Close() wazerosys.Errno {
	if h.closed {
		return 0
	}
	h.closed = true
	h.files.open--
	h.node.opened--
	h.files.drop(h.node)
	return 0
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
func (f *files) write(n *node, p []byte, off int64) (written int, errno wazerosys.Errno) {
	if end := off + int64(len(p)); end < 0 {
		return 0, wazerosys.EINVAL
	} else if end > n.size {
		if errno := f.resize(n, end); errno != 0 {
			return 0, errno
		}
	}
	f.changed(n)
	for len(p) > 0 {
		b := f.memory.block(n.blocks[off/blockSize])
		done := copy(b[off%blockSize:], p)
		p, off, written = p[done:], off+int64(done), written+done
	}
	return written, 0
}

// resize truncates a file or extends it with zeros. The zeros use as much
// memory as other bytes.
func (f *files) resize(n *node, size int64) wazerosys.Errno {
	if size > f.memory.limit {
		f.memory.refused = true
		return wazerosys.EIO // wazero has no ENOSPC
	}
	need := int((size + blockSize - 1) / blockSize)
	if more := need - len(n.blocks); more > 0 {
		if !f.memory.canAllocate(int64(more)) {
			f.memory.refused = true
			return wazerosys.EIO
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
	return 0
}
