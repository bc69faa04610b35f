package wasi

import (
	"math"
	"time"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// File is an open file or directory of the sandbox. Its errors are those of WASI preview 1, so both versions behave alike.
type File interface {
	Stat() FileInfo
	ReadAt(p []byte, offset int64) int
	WriteAt(p []byte, offset int64) Errno
	Truncate(size int64) Errno
	SetTimes(accessed, modified NewTimestamp) Errno
	// NextEntry returns the first entry of a directory after a position, which starts at 0. The name is empty at the end.
	NextEntry(after uint64) (name string, kind FileKind, position uint64)
	// Retain keeps the content of a deleted file until the matching Release.
	Retain()
	Release()
}

// Path names a file relative to a directory.
type Path struct {
	Dir  File
	Name string
}

// FileSystem is the file system of the current attempt.
type FileSystem interface {
	Root() File
	Find(p Path, follow bool) (File, Errno)
	Open(p Path, follow bool, flags OpenFlags, writes bool) (File, Errno)
	Mkdir(p Path) Errno
	Rmdir(p Path) Errno
	Unlink(p Path) Errno
	Rename(from, to Path) Errno
	Link(from, to Path) Errno
	Symlink(target string, p Path) Errno
	Readlink(p Path) (string, Errno)
}

// FileKind is a filetype of preview 1.
type FileKind uint8

const kindDirectory, kindSymlink FileKind = 3, 7

// FileInfo describes a file. Its times are nanoseconds since 1970.
type FileInfo struct {
	Kind               FileKind
	Inode, Links, Size uint64
	Accessed, Modified uint64
}

// OpenFlags has the same bits as the oflags of preview 1.
type OpenFlags uint8

const openCreate, openTruncate OpenFlags = 1, 8

// Flags implements canon.Flags.
func (OpenFlags) Flags() string { return "create directory exclusive truncate" }

// NewTimestamp says how to change a time of a file.
type NewTimestamp struct {
	canon.Variant
	NoChange, Now bool
	Timestamp     *Datetime
}

// Errno is an error number of preview 1, or 0.
type Errno uint16

// fileErrors has the numbers that the sandbox returns.
var fileErrors = [...]fileError{
	8: errBadDescriptor, 10: "busy", 20: "exist", 25: "illegal-byte-sequence", 28: errInvalid, 31: errIsDirectory, 32: "loop", 37: "name-too-long",
	44: "no-entry", 51: "insufficient-space", 54: errNotDirectory, 55: "not-empty", 58: errUnsupported, 63: "not-permitted",
}

func (e Errno) code() fileError {
	if e != 0 && (int(e) >= len(fileErrors) || fileErrors[e] == "") {
		return "io"
	}
	return fileErrors[e]
}

// fileError is the error-code of wasi:filesystem.
type fileError string

const (
	errBadDescriptor fileError = "bad-descriptor"
	errIsDirectory   fileError = "is-directory"
	errInvalid       fileError = "invalid"
	errNotDirectory  fileError = "not-directory"
	errUnsupported   fileError = "unsupported"
	errOverflow      fileError = "overflow"
)

func (fileError) Cases() string {
	return `access would-block already bad-descriptor busy deadlock quota exist file-too-large illegal-byte-sequence in-progress interrupted
		invalid io is-directory loop too-many-links message-size name-too-long no-device no-entry no-lock insufficient-memory
		insufficient-space not-directory not-empty not-recoverable unsupported no-tty no-such-device overflow not-permitted pipe read-only
		invalid-seek text-file-busy cross-device`
}

func (e fileError) Error() string { return string(e) }

type descriptorType string

func (descriptorType) Cases() string {
	return "unknown block-device character-device directory fifo symbolic-link regular-file socket"
}

func (k FileKind) descriptorType() descriptorType {
	switch k {
	case kindDirectory:
		return "directory"
	case kindSymlink:
		return "symbolic-link"
	}
	return "regular-file"
}

type descriptorFlags uint8

const flagRead, flagWrite, flagMutateDirectory descriptorFlags = 1, 2, 32

func (descriptorFlags) Flags() string {
	return "read write file-integrity-sync data-integrity-sync requested-write-sync mutate-directory"
}

type pathFlags uint8

func (pathFlags) Flags() string { return "symlink-follow" }

func (f pathFlags) follow() bool { return f != 0 }

type advice string

func (advice) Cases() string { return "normal sequential random will-need dont-need no-reuse" }

type descriptorStat struct {
	Type            descriptorType
	LinkCount, Size uint64

	DataAccessTimestamp, DataModificationTimestamp, StatusChangeTimestamp canon.Option[Datetime]
}

func statOf(f File) descriptorStat {
	info := f.Stat()
	modified := canon.Some(datetimeOf(info.Modified))
	return descriptorStat{info.Kind.descriptorType(), info.Links, info.Size, canon.Some(datetimeOf(info.Accessed)), modified, modified}
}

// metadataHash is what C libraries use as the number of an inode.
type metadataHash struct{ Lower, Upper uint64 }

func hashOf(f File) metadataHash { return metadataHash{Lower: f.Stat().Inode} }

func setTimes(f File, accessed, modified NewTimestamp) fileError {
	for _, t := range []*Datetime{accessed.Timestamp, modified.Timestamp} {
		if t != nil && (t.Seconds >= math.MaxInt64/uint64(time.Second) || t.Nanoseconds >= 1e9) {
			return errOverflow
		}
	}
	return f.SetTimes(accessed, modified).code()
}
