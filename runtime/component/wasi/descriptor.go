package wasi

import (
	"cmp"
	"io"
	"math"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

type descriptor struct {
	canon.Resource `wit:"wasi:filesystem/types#descriptor"`
	host           *Host
	file           File
	kind           FileKind
	flags          descriptorFlags
}

type preopen struct {
	canon.Tuple
	Directory *descriptor
	Path      string
}

func (h *Host) addFiles(all canon.Functions) {
	all.Add("wasi:filesystem/", canon.Functions{
		"preopens#get-directories":    func() []preopen { return []preopen{{Directory: h.newDescriptor(h.files.Root(), flagRead), Path: "/"}} },
		"types#filesystem-error-code": errorCode[fileError],

		"types#[method]directory-entry-stream.read-directory-entry": (*directoryStream).next,
	})
	all.Add("wasi:filesystem/types#[method]descriptor.", canon.Functions{
		"read":              (*descriptor).read,
		"write":             (*descriptor).write,
		"set-size":          (*descriptor).setSize,
		"read-directory":    (*descriptor).readDirectory,
		"read-via-stream":   (*descriptor).readViaStream,
		"write-via-stream":  func(d *descriptor, offset uint64) (*outputStream, fileError) { return d.writeViaStream(offset, false) },
		"append-via-stream": func(d *descriptor) (*outputStream, fileError) { return d.writeViaStream(0, true) },
		"get-flags":         func(d *descriptor) (descriptorFlags, fileError) { return d.flags, "" },
		"get-type":          func(d *descriptor) (descriptorType, fileError) { return d.kind.descriptorType(), "" },
		"stat":              func(d *descriptor) (descriptorStat, fileError) { return statOf(d.file), "" },
		"metadata-hash":     func(d *descriptor) (metadataHash, fileError) { return hashOf(d.file), "" },
		"set-times": func(d *descriptor, accessed, modified NewTimestamp) fileError {
			return setTimes(d.file, accessed, modified)
		},
		"is-same-object": func(d, other *descriptor) bool { return d.file == other.file },

		// The files are in memory, so these have nothing to do.
		"advise":    func(d *descriptor, _, _ uint64, _ advice) fileError { return d.check(0, 0) },
		"sync":      func(*descriptor) fileError { return "" },
		"sync-data": func(*descriptor) fileError { return "" },

		"open-at":             (*descriptor).openAt,
		"link-at":             (*descriptor).linkAt,
		"rename-at":           (*descriptor).renameAt,
		"readlink-at":         (*descriptor).readlinkAt,
		"set-times-at":        (*descriptor).setTimesAt,
		"stat-at":             atPath(statOf),
		"metadata-hash-at":    atPath(hashOf),
		"create-directory-at": func(d *descriptor, name string) fileError { return h.files.Mkdir(d.at(name)).code() },
		"remove-directory-at": func(d *descriptor, name string) fileError { return h.files.Rmdir(d.at(name)).code() },
		"unlink-file-at":      func(d *descriptor, name string) fileError { return h.files.Unlink(d.at(name)).code() },
		"symlink-at":          func(d *descriptor, target, name string) fileError { return h.files.Symlink(target, d.at(name)).code() },
	})
}

func (h *Host) newDescriptor(file File, flags descriptorFlags) *descriptor {
	file.Retain()
	d := &descriptor{host: h, file: file, kind: file.Stat().Kind, flags: flags &^ flagMutateDirectory}
	if d.kind == kindDirectory {
		d.flags |= flagMutateDirectory
	}
	return d
}

// Drop closes the file.
func (d *descriptor) Drop() { d.file.Release() }

// check returns an error unless d is a regular file that allows an access.
func (d *descriptor) check(access descriptorFlags, offset uint64) fileError {
	switch {
	case d.kind == kindDirectory, d.flags&access != access:
		return errBadDescriptor
	case offset > math.MaxInt64:
		return errInvalid
	}
	return ""
}

type readResult struct {
	canon.Tuple
	Data  []byte
	AtEnd bool
}

func (d *descriptor) read(length, offset uint64) (readResult, fileError) {
	if err := d.check(flagRead, offset); err != "" {
		return readResult{}, err
	}
	buffer := d.host.readBuffer(length)
	n := d.file.ReadAt(buffer, int64(offset))
	return readResult{Data: buffer[:n], AtEnd: n == 0 && length > 0}, ""
}

func (d *descriptor) write(data []byte, offset uint64) (uint64, fileError) {
	if err := d.check(flagWrite, offset); err != "" {
		return 0, err
	}
	return uint64(len(data)), d.file.WriteAt(data, int64(offset)).code()
}

func (d *descriptor) setSize(size uint64) fileError {
	if err := d.check(0, size); err != "" || d.flags&flagWrite == 0 {
		return cmp.Or(err, errInvalid)
	}
	return d.file.Truncate(int64(size)).code()
}

func (d *descriptor) readViaStream(offset uint64) (*inputStream, fileError) {
	if d.kind == kindDirectory {
		return nil, errIsDirectory
	}
	if err := d.check(flagRead, offset); err != "" {
		return nil, err
	}
	d.file.Retain()
	return d.host.newInputStream(&fileCursor{file: d.file, offset: int64(offset)}, d.file.Release), ""
}

func (d *descriptor) writeViaStream(offset uint64, appends bool) (*outputStream, fileError) {
	if err := d.check(flagWrite, offset); err != "" {
		return nil, err
	}
	d.file.Retain()
	return d.host.newOutputStream(&fileCursor{d.file, int64(offset), appends}, d.file.Release), ""
}

// fileCursor is the position of a stream in a file.
type fileCursor struct {
	file    File
	offset  int64
	appends bool
}

func (c *fileCursor) Read(p []byte) (int, error) {
	n := c.file.ReadAt(p, c.offset)
	if n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	c.offset += int64(n)
	return n, nil
}

func (c *fileCursor) Write(p []byte) (int, error) {
	if c.appends {
		c.offset = int64(c.file.Stat().Size)
	}
	if errno := c.file.WriteAt(p, c.offset); errno != 0 {
		return 0, errno.code()
	}
	c.offset += int64(len(p))
	return len(p), nil
}

type directoryStream struct {
	canon.Resource `wit:"wasi:filesystem/types#directory-entry-stream"`
	directory      File
	position       uint64
}

type directoryEntry struct {
	Type descriptorType
	Name string
}

func (d *descriptor) readDirectory() (*directoryStream, fileError) {
	if d.kind != kindDirectory {
		return nil, errNotDirectory
	}
	return &directoryStream{directory: d.file}, ""
}

func (s *directoryStream) next() (canon.Option[directoryEntry], fileError) {
	name, kind, position := s.directory.NextEntry(s.position)
	if name == "" {
		return none[directoryEntry](), ""
	}
	s.position = position
	return canon.Some(directoryEntry{kind.descriptorType(), name}), ""
}

func (d *descriptor) at(name string) Path { return Path{d.file, name} }

// atPath returns the method that describes the file at a path.
func atPath[T any](describe func(File) T) func(*descriptor, pathFlags, string) (T, fileError) {
	return func(d *descriptor, lookup pathFlags, name string) (description T, _ fileError) {
		file, errno := d.host.files.Find(d.at(name), lookup.follow())
		if errno == 0 {
			description = describe(file)
		}
		return description, errno.code()
	}
}

func (d *descriptor) openAt(lookup pathFlags, name string, how OpenFlags, flags descriptorFlags) (*descriptor, fileError) {
	if flags&^(flagRead|flagWrite|flagMutateDirectory) != 0 {
		return nil, errUnsupported
	}
	if flags&flagWrite == 0 {
		flags |= flagRead
	}
	if how&(openCreate|openTruncate) != 0 {
		flags |= flagWrite
	}
	file, errno := d.host.files.Open(d.at(name), lookup.follow(), how, flags&flagWrite != 0)
	if errno != 0 {
		return nil, errno.code()
	}
	return d.host.newDescriptor(file, flags), ""
}

func (d *descriptor) setTimesAt(lookup pathFlags, name string, accessed, modified NewTimestamp) fileError {
	file, errno := d.host.files.Find(d.at(name), lookup.follow())
	if errno != 0 {
		return errno.code()
	}
	return setTimes(file, accessed, modified)
}

func (d *descriptor) linkAt(lookup pathFlags, name string, to *descriptor, newName string) fileError {
	if lookup.follow() {
		return errInvalid
	}
	return d.host.files.Link(d.at(name), to.at(newName)).code()
}

func (d *descriptor) renameAt(name string, to *descriptor, newName string) fileError {
	return d.host.files.Rename(d.at(name), to.at(newName)).code()
}

func (d *descriptor) readlinkAt(name string) (string, fileError) {
	target, errno := d.host.files.Readlink(d.at(name))
	return target, errno.code()
}
