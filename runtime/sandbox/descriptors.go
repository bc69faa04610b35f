package sandbox

import (
	"encoding/binary"
	"io"
	"slices"
)

// maxOpen limits the descriptors that an attempt has open at the same time.
const maxOpen = 1024

// descriptor is an open file, directory or standard stream. The zero value is a free slot.
type descriptor struct {
	node *node     // nil for a stream
	in   io.Reader // set for stdin
	out  io.Writer // set for stdout and stderr

	preopen       string // the path under which the guest knows a preopened directory
	reads, writes bool
	flags         uint32 // flagAppend and flagNonblock
	offset        int64
}

// The fdflags that we support. The others ask for synchronous writes.
const (
	flagAppend   = 1 << 0
	flagNonblock = 1 << 2
)

// descriptors is the descriptor table of an attempt. Its methods that take a wasiCall implement
// wasiFunctions, and their comments list the arguments.
type descriptors struct {
	files   *files
	table   []descriptor
	initial []descriptor
}

// reset opens the descriptors with which every attempt starts, and forgets all others. Reset the files first.
func (t *descriptors) reset(stdin io.Reader, stdout, stderr io.Writer) {
	t.initial = append(t.initial[:0],
		descriptor{in: stdin},
		descriptor{out: stdout},
		descriptor{out: stderr},
		descriptor{node: t.files.root, preopen: "/", reads: true},
	)
	clear(t.table)
	t.table = append(t.table[:0], t.initial...)
}

// pristine reports whether the descriptors and the files are as an attempt finds them. Only then does the
// linear memory hold the guest's whole state.
func (t *descriptors) pristine() bool {
	isOpen := func(d descriptor) bool { return d != descriptor{} }
	n := len(t.initial)
	return !t.files.dirty && slices.Equal(t.table[:n], t.initial) && !slices.ContainsFunc(t.table[n:], isOpen)
}

// get returns an open descriptor, or nil. The pointer is valid until the next one is opened.
func (t *descriptors) get(fd uint32) *descriptor {
	if int64(fd) >= int64(len(t.table)) || t.table[fd] == (descriptor{}) {
		return nil
	}
	return &t.table[fd]
}

// regular is like get, but returns only a regular file.
func (t *descriptors) regular(fd uint32) *descriptor {
	if d := t.get(fd); d != nil && d.node != nil && !d.node.isDir() {
		return d
	}
	return nil
}

// directory returns the node of an open directory, or nil.
func (t *descriptors) directory(fd uint32) *node {
	if d := t.get(fd); d != nil && d.node != nil && d.node.isDir() {
		return d.node
	}
	return nil
}

// seekable returns a regular file for a function that uses offsets.
func (t *descriptors) seekable(fd uint32) (*descriptor, errno) {
	if d := t.regular(fd); d != nil {
		return d, success
	}
	if d := t.get(fd); d != nil && d.node == nil {
		return nil, errnoSpipe
	}
	return nil, errnoBadf
}

// freeSlot returns the lowest descriptor that is not open.
func (t *descriptors) freeSlot() (int, errno) {
	if fd := slices.Index(t.table, descriptor{}); fd >= 0 {
		return fd, success
	}
	if len(t.table) >= maxOpen {
		t.files.exceeded = limitOpen
		return 0, errnoMfile
	}
	t.table = append(t.table, descriptor{})
	return len(t.table) - 1, success
}

func (t *descriptors) release(d *descriptor) {
	if d.node != nil {
		t.files.close(d.node)
	}
	*d = descriptor{}
}

// close takes (fd).
func (t *descriptors) close(c wasiCall) errno {
	d := t.get(c.u32(0))
	if d == nil {
		return errnoBadf
	}
	t.release(d)
	return success
}

// renumber takes (from, to). Both must be open.
func (t *descriptors) renumber(c wasiCall) errno {
	from, to := t.get(c.u32(0)), t.get(c.u32(1))
	if from == nil || to == nil {
		return errnoBadf
	}
	if from != to {
		t.release(to)
		*to, *from = *from, descriptor{}
	}
	return success
}

// read takes (fd, iovecs, count, *read).
func (t *descriptors) read(c wasiCall) errno {
	if d := t.get(c.u32(0)); d != nil && d.in != nil {
		n, _ := d.in.Read(c.firstBuffer()) // the only error is EOF, which is a count of 0
		c.put32(3, n)
		return success
	}
	d := t.regular(c.u32(0))
	if d == nil || !d.reads {
		return errnoBadf
	}
	n := t.files.read(d.node, c.firstBuffer(), d.offset)
	d.offset += int64(n)
	c.put32(3, n)
	return success
}

// pread takes (fd, iovecs, count, offset, *read).
func (t *descriptors) pread(c wasiCall) errno {
	if d := t.get(c.u32(0)); d != nil && d.in != nil {
		return errnoSpipe
	}
	d := t.regular(c.u32(0))
	if d == nil || !d.reads {
		return errnoBadf
	}
	if c.i64(3) < 0 {
		return errnoInval
	}
	c.put32(4, t.files.read(d.node, c.firstBuffer(), c.i64(3)))
	return success
}

// write takes (fd, iovecs, count, *written).
func (t *descriptors) write(c wasiCall) errno {
	data := c.firstBuffer()
	if d := t.get(c.u32(0)); d != nil && d.out != nil {
		n, _ := d.out.Write(data) // the streams stop the guest instead of failing
		c.put32(3, n)
		return success
	}
	d := t.regular(c.u32(0))
	if d == nil || !d.writes {
		return errnoBadf
	}
	offset := d.writeOffset(d.offset)
	if err := t.files.write(d.node, data, offset); err != success {
		return err
	}
	d.offset = offset + int64(len(data))
	c.put32(3, len(data))
	return success
}

// pwrite takes (fd, iovecs, count, offset, *written).
func (t *descriptors) pwrite(c wasiCall) errno {
	if d := t.get(c.u32(0)); d != nil && d.out != nil {
		return errnoSpipe
	}
	d := t.regular(c.u32(0))
	if d == nil || !d.writes {
		return errnoBadf
	}
	data := c.firstBuffer()
	if err := t.files.write(d.node, data, d.writeOffset(c.i64(3))); err != success {
		return err
	}
	c.put32(4, len(data))
	return success
}

// writeOffset returns where a write goes. As on Linux, appending overrides even an explicit offset.
func (d *descriptor) writeOffset(wanted int64) int64 {
	if d.flags&flagAppend != 0 {
		return d.node.size
	}
	return wanted
}

// seek takes (fd, offset, whence, *position).
func (t *descriptors) seek(c wasiCall) errno {
	d, err := t.seekable(c.u32(0))
	if err != success {
		return err
	}
	offset := c.i64(1)
	switch c.u32(2) {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += d.offset
	case io.SeekEnd:
		offset += d.node.size
	default:
		return errnoInval
	}
	if offset < 0 {
		return errnoInval
	}
	d.offset = offset
	c.put64(3, offset)
	return success
}

// tell takes (fd, *position).
func (t *descriptors) tell(c wasiCall) errno {
	d, err := t.seekable(c.u32(0))
	if err == success {
		c.put64(1, d.offset)
	}
	return err
}

// truncate takes (fd, size).
func (t *descriptors) truncate(c wasiCall) errno {
	d := t.regular(c.u32(0))
	if d == nil {
		return errnoBadf
	}
	if !d.writes || c.i64(1) < 0 {
		return errnoInval
	}
	return t.files.resize(d.node, c.i64(1))
}

// sync takes (fd). There is no disk to wait for.
func (t *descriptors) sync(c wasiCall) errno {
	if t.regular(c.u32(0)) == nil {
		return errnoBadf
	}
	return success
}

// advise takes (fd, offset, length, advice). Advice has no effect on files in memory.
func (t *descriptors) advise(c wasiCall) errno {
	const lastAdvice = 5
	if c.u32(3) > lastAdvice {
		return errnoInval
	}
	return t.sync(c)
}

// allocate takes (fd, offset, length). WASI 0.2 has dropped it, so wasmtime does not support it either.
func (t *descriptors) allocate(c wasiCall) errno {
	if t.regular(c.u32(0)) == nil {
		return errnoBadf
	}
	return errnoNotSup
}

// setRights takes (fd, base, inheriting). It is unsupported for the same reason as allocate.
func (t *descriptors) setRights(c wasiCall) errno {
	if d := t.get(c.u32(0)); d == nil || d.node == nil {
		return errnoBadf
	}
	return errnoNotSup
}

// notSocket takes (fd, …).
func (t *descriptors) notSocket(c wasiCall) errno {
	if t.get(c.u32(0)) == nil {
		return errnoBadf
	}
	return errnoNotSock
}

// setFlags takes (fd, fdflags).
func (t *descriptors) setFlags(c wasiCall) errno {
	d := t.regular(c.u32(0))
	if d == nil {
		return errnoBadf
	}
	if c.u32(1)&^(flagAppend|flagNonblock) != 0 {
		return errnoInval
	}
	d.flags = c.u32(1)
	return success
}

// The rights of WASI. Only rightRead and rightWrite are enforced, but C libraries derive the access mode and
// isatty from what fdstat reports.
const (
	rightRead        = 1 << 1
	rightSeek        = 1 << 2
	rightWrite       = 1 << 6
	rightReaddir     = 1 << 14
	rightPathSetSize = 1 << 19
	rightSetSize     = 1 << 22

	allRights              = 1<<30 - 1
	preopenRights          = 0x7b7fe00 // the operations on paths and on the directory itself
	preopenInheritedRights = 0xff7ffff // those, and the operations on files
)

func (d *descriptor) rights() (base, inherited uint64) {
	switch {
	case d.in != nil:
		return rightRead, rightRead
	case d.out != nil:
		return rightWrite, rightWrite
	case d.preopen != "":
		return preopenRights, preopenInheritedRights
	}
	base = allRights
	if d.node.isDir() {
		base &^= rightSeek | rightSetSize | rightPathSetSize
	}
	if !d.reads {
		base &^= rightRead | rightReaddir
	}
	if !d.writes {
		base &^= rightWrite
	}
	return base, base
}

// fdstat takes (fd, *fdstat). A stream has the type "unknown", like a pipe.
func (t *descriptors) fdstat(c wasiCall) errno {
	d := t.get(c.u32(0))
	if d == nil {
		return errnoBadf
	}
	b := c.result(1, 24)
	if d.node != nil {
		b[0] = byte(d.node.kind)
	}
	base, inherited := d.rights()
	binary.LittleEndian.PutUint16(b[2:], uint16(d.flags))
	binary.LittleEndian.PutUint64(b[8:], base)
	binary.LittleEndian.PutUint64(b[16:], inherited)
	return success
}

const filestatSize = 64

// stat takes (fd, *filestat).
func (t *descriptors) stat(c wasiCall) errno {
	d := t.get(c.u32(0))
	if d == nil {
		return errnoBadf
	}
	b := c.result(1, filestatSize)
	if d.node != nil {
		t.putFilestat(b, d.node)
	}
	return success
}

func (t *descriptors) putFilestat(b []byte, n *node) {
	const device = 1
	accessed, modified := t.files.time(n.atime), t.files.time(n.mtime)
	for i, field := range [...]int64{device, int64(n.ino), int64(n.kind), int64(n.links), n.size, accessed, modified, modified} {
		binary.LittleEndian.PutUint64(b[8*i:], uint64(field))
	}
}

// setTimes takes (fd, atime, mtime, fstflags).
func (t *descriptors) setTimes(c wasiCall) errno {
	d := t.get(c.u32(0))
	if d == nil || d.node == nil {
		return errnoBadf
	}
	return t.files.setTimes(d.node, c.i64(1), c.i64(2), c.u32(3))
}

// prestat takes (fd, *prestat). Libraries call it for 3, 4 and so on, until it returns errnoBadf.
func (t *descriptors) prestat(c wasiCall) errno {
	d := t.get(c.u32(0))
	if d == nil || d.preopen == "" {
		return errnoBadf
	}
	binary.LittleEndian.PutUint32(c.result(1, 8)[4:], uint32(len(d.preopen)))
	return success
}

// preopenName takes (fd, buffer, length).
func (t *descriptors) preopenName(c wasiCall) errno {
	d := t.get(c.u32(0))
	switch {
	case d == nil:
		return errnoBadf
	case d.preopen == "":
		return errnoNotDir
	case len(d.preopen) > len(c.buffer(1)):
		return errnoNameTooLong
	}
	copy(c.buffer(1), d.preopen)
	return success
}

// readdir takes (fd, buffer, length, cookie, *used). The last entry can be cut off, and a full buffer tells
// the guest to call again. The cookie of an entry is its age, so removing files during a listing skips none.
func (t *descriptors) readdir(c wasiCall) errno {
	dir := t.directory(c.u32(0))
	if dir == nil {
		return errnoBadf
	}
	buffer, cookie := c.buffer(1), uint64(c.i64(3))
	used := 0
	put := func(name string, n *node, age uint64) {
		var head [direntSize]byte
		binary.LittleEndian.PutUint64(head[:], age)
		binary.LittleEndian.PutUint64(head[8:], n.ino)
		binary.LittleEndian.PutUint32(head[16:], uint32(len(name)))
		head[20] = byte(n.kind)
		used += copy(buffer[used:], head[:])
		used += copy(buffer[used:], name)
	}
	if cookie < ageOfDot {
		put(".", dir, ageOfDot)
	}
	if cookie < ageOfDotDot {
		put("..", dir, ageOfDotDot) // wasmtime does not reveal the parent's inode either
	}
	for _, e := range dir.list(cookie, len(buffer)/direntSize+1) {
		put(e.name, e.node, e.age)
	}
	c.put32(4, used)
	return success
}

const direntSize = 24
