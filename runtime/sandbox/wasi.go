package sandbox

import (
	"context"
	"encoding/binary"
	"errors"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

// This file binds the WASI functions that take a descriptor. They replace wazero's, which differ from
// wasmtime's in ways that change a program's output: freopen cannot redirect a standard stream, ".." is
// resolved before symbolic links, and an open directory is looked up by its old name after a rename.
//
// WASI preview 1 leaves most errors unspecified, so wasmtime on Linux is the reference. test/wasi compares the two.

// errno is an error number of WASI preview 1.
type errno uint16

const (
	success          errno = 0
	errnoBadf        errno = 8
	errnoBusy        errno = 10
	errnoExist       errno = 20
	errnoFault       errno = 21
	errnoIlseq       errno = 25
	errnoInval       errno = 28
	errnoIsDir       errno = 31
	errnoLoop        errno = 32
	errnoMfile       errno = 33
	errnoNameTooLong errno = 37
	errnoNoEnt       errno = 44
	errnoNoSpace     errno = 51
	errnoNotDir      errno = 54
	errnoNotEmpty    errno = 55
	errnoNotSock     errno = 57
	errnoNotSup      errno = 58
	errnoPerm        errno = 63
	errnoSpipe       errno = 70
)

// wasiFunction is a function whose result is an errno.
type wasiFunction struct {
	name   string
	params string // one letter for each parameter: i for i32, I for i64
	run    func(*descriptors, wasiCall) errno
}

var wasiFunctions = []wasiFunction{
	{"fd_advise", "iIIi", (*descriptors).advise},
	{"fd_allocate", "iII", (*descriptors).allocate},
	{"fd_close", "i", (*descriptors).close},
	{"fd_datasync", "i", (*descriptors).sync},
	{"fd_fdstat_get", "ii", (*descriptors).fdstat},
	{"fd_fdstat_set_flags", "ii", (*descriptors).setFlags},
	{"fd_fdstat_set_rights", "iII", (*descriptors).setRights},
	{"fd_filestat_get", "ii", (*descriptors).stat},
	{"fd_filestat_set_size", "iI", (*descriptors).truncate},
	{"fd_filestat_set_times", "iIIi", (*descriptors).setTimes},
	{"fd_pread", "iiiIi", (*descriptors).pread},
	{"fd_prestat_dir_name", "iii", (*descriptors).preopenName},
	{"fd_prestat_get", "ii", (*descriptors).prestat},
	{"fd_pwrite", "iiiIi", (*descriptors).pwrite},
	{"fd_read", "iiii", (*descriptors).read},
	{"fd_readdir", "iiiIi", (*descriptors).readdir},
	{"fd_renumber", "ii", (*descriptors).renumber},
	{"fd_seek", "iIii", (*descriptors).seek},
	{"fd_sync", "i", (*descriptors).sync},
	{"fd_tell", "ii", (*descriptors).tell},
	{"fd_write", "iiii", (*descriptors).write},
	{"path_create_directory", "iii", (*descriptors).mkdirAt},
	{"path_filestat_get", "iiiii", (*descriptors).statAt},
	{"path_filestat_set_times", "iiiiIIi", (*descriptors).setTimesAt},
	{"path_link", "iiiiiii", (*descriptors).linkAt},
	{"path_open", "iiiiiIIii", (*descriptors).openAt},
	{"path_readlink", "iiiiii", (*descriptors).readlinkAt},
	{"path_remove_directory", "iii", (*descriptors).rmdirAt},
	{"path_rename", "iiiiii", (*descriptors).renameAt},
	{"path_symlink", "iiiii", (*descriptors).symlinkAt},
	{"path_unlink_file", "iii", (*descriptors).unlinkAt},
	{"sock_accept", "iii", (*descriptors).notSocket},
	{"sock_recv", "iiiiii", (*descriptors).notSocket},
	{"sock_send", "iiiii", (*descriptors).notSocket},
	{"sock_shutdown", "ii", (*descriptors).notSocket},
}

// exportDescriptors adds wasiFunctions to the WASI module.
func (r *runner) exportDescriptors(b wazero.HostModuleBuilder) {
	for _, f := range wasiFunctions {
		params := repeat(api.ValueTypeI32, len(f.params))
		for i := range params {
			if f.params[i] == 'I' {
				params[i] = api.ValueTypeI64
			}
		}
		call := func(_ context.Context, mod api.Module, stack []uint64) {
			stack[0] = uint64(f.run(&r.descriptors, wasiCall{mod.Memory(), stack}))
			r.garbage.call()
		}
		b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(call), params, repeat(api.ValueTypeI32, 1)).Export(f.name)
	}
}

// errPointer is a panic value that becomes a trap of the guest.
var errPointer = errors.New("out of bounds memory access in a call of WASI")

// wasiCall holds the arguments of a call. Its methods take the position of an argument.
type wasiCall struct {
	memory api.Memory
	args   []uint64
}

func (c wasiCall) u32(i int) uint32 { return uint32(c.args[i]) }

func (c wasiCall) i64(i int) int64 { return int64(c.args[i]) }

// view returns a part of the guest's memory, without copying it.
func (c wasiCall) view(address uint32, size uint64) []byte {
	b, ok := c.memory.Read(address, uint32(size))
	if !ok || uint64(len(b)) != size {
		panic(errPointer)
	}
	return b
}

// result returns the cleared structure that an argument points to.
func (c wasiCall) result(i int, size uint64) []byte {
	b := c.view(c.u32(i), size)
	clear(b)
	return b
}

func (c wasiCall) put32(i, value int) { binary.LittleEndian.PutUint32(c.result(i, 4), uint32(value)) }

func (c wasiCall) put64(i int, value int64) {
	binary.LittleEndian.PutUint64(c.result(i, 8), uint64(value))
}

// buffer returns the bytes that an argument points to. The next argument is their length.
func (c wasiCall) buffer(i int) []byte { return c.view(c.u32(i), uint64(c.u32(i+1))) }

// firstBuffer returns the first buffer of an iovec array that is not empty. Like wasmtime, we transfer only
// that one, and the guest's library calls again for the rest. This also bounds the work of a call.
// In all functions, the array follows the descriptor.
func (c wasiCall) firstBuffer() []byte {
	const iovecSize = 8
	for list := c.view(c.u32(1), iovecSize*uint64(c.u32(2))); len(list) > 0; list = list[iovecSize:] {
		if size := binary.LittleEndian.Uint32(list[4:]); size > 0 {
			return c.view(binary.LittleEndian.Uint32(list), uint64(size))
		}
	}
	return nil
}

// path returns a copy of the relative path that an argument points to.
func (c wasiCall) path(i int) (string, errno) {
	if c.u32(i+1) >= maxPath {
		return "", errnoNameTooLong
	}
	path := string(c.buffer(i))
	return path, checkPath(path)
}
