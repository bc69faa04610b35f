package sandbox

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
)

// leastShared is the size in bytes from which the sandboxes of a module share its compiled
// code. For less, a further file is not worthwhile.
const leastShared = 128 << 10

// storeCode copies the compiled code from wazero's file to one that sandboxes can map, unless
// it is small. The copy is on disk when storeCode returns, because sandboxes do not check it.
func storeCode(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	code, err := codeIn(b)
	if err != nil || len(code) < leastShared {
		return err
	}
	f, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(code)
	return errors.Join(err, f.Sync(), f.Close())
}

var errFormat = errors.New("this version of wazero stores compiled code in another format")

// codeIn returns the machine code in a file of wazero's cache. Before it are a magic number,
// the version with its length in a byte, the number of functions in 4 bytes, the offset of
// each function and the length of the code in 8 bytes each.
func codeIn(b []byte) ([]byte, error) {
	rest, ok := bytes.CutPrefix(b, []byte("WAZEVO"))
	if !ok || len(rest) == 0 || len(rest) < 1+int(rest[0])+4 {
		return nil, errFormat
	}
	rest = rest[1+int(rest[0]):]
	offsets := 8 * int(binary.LittleEndian.Uint32(rest))
	rest = rest[4:]
	if len(rest) < offsets+8 {
		return nil, errFormat
	}
	size := binary.LittleEndian.Uint64(rest[offsets:])
	rest = rest[offsets+8:]
	if uint64(len(rest)) < size {
		return nil, errFormat
	}
	return rest[:size], nil
}
