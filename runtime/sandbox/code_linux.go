package sandbox

import (
	"errors"
	"os"
	"reflect"
	"unsafe"

	"github.com/tetratelabs/wazero"
	"golang.org/x/sys/unix"
)

// shareCode replaces this process's copy of a module's compiled code with the file, whose memory
// all sandboxes of the module share. A Python sandbox then needs 30 MiB less. It also runs
// faster, because its code is more often in the processor's cache.
func shareCode(mod wazero.CompiledModule, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err // the code is small
	}
	defer func() { _ = f.Close() }()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	own := machineCode(mod)
	if len(own) == 0 || int64(len(own)) != st.Size() {
		return errors.New("the file does not have the module's code")
	}
	_, err = unix.MmapPtr(int(f.Fd()), 0, unsafe.Pointer(unsafe.SliceData(own)), uintptr(len(own)), unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE|unix.MAP_FIXED)
	return err
}

// machineCode returns the code of a module in this process. The engine has no function for this. If its
// version has other fields, the result is nil.
func machineCode(mod wazero.CompiledModule) []byte {
	compiled := reflect.ValueOf(mod)
	all, id := member(compiled, "compiledEngine", "compiledModules"), member(compiled, "module", "ID")
	if all.Kind() != reflect.Map || !id.IsValid() || id.Type() != all.Type().Key() {
		return nil
	}
	if code := field[[]byte](all.MapIndex(id), "compiledModule", "executables", "executable"); code != nil {
		return *code
	}
	return nil
}
