// Package compute gives JavaScript tasks the cryptography, time zones and collation of Go's libraries.
//
// It runs in the sandbox process, on the guest's thread, so its CPU time counts against the attempt and ends with it.
// It keeps nothing between calls: keys and the states of hashes live in the guest's memory, and so survive a durable
// wait. Like all answers of the host, its results are in the replay log, so a replay gets the same keys and signatures.
//
// A cluster keeps the SDK with which a module was uploaded. So functions and fields may be added, but not changed.
package compute

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Limits of one call, in bytes.
const (
	maxHeader = 64 << 10
	maxInput  = 8 << 20
)

// request is the first line of a call. Each function reads the fields that it needs.
type request struct {
	Function string
	// Sizes has the lengths of the inputs, which follow the line.
	Sizes [4]int

	Algorithm  string
	Hash       string // such as "sha256"
	Format     string // of a key or a signature
	Length     int
	Iterations int
	Checksum   uint32 // of the bytes so far
	Locale     string
	Zone       string
	Time       int64 // seconds since 1970

	inputs [4][]byte
}

var functions = map[string]func(*request) ([]byte, error){
	"hashUpdate":   hashUpdate,
	"hashDigest":   hashDigest,
	"crc32":        updateCRC32,
	"hmac":         authenticate,
	"pbkdf2":       derivePBKDF2,
	"hkdf":         deriveHKDF,
	"encrypt":      encrypt,
	"decrypt":      decrypt,
	"generateKey":  generateKey,
	"importKey":    importKey,
	"exportKey":    exportKey,
	"sign":         sign,
	"verify":       verify,
	"zoneOffset":   zoneOffset,
	"collationKey": collationKey,
}

// Call performs the operation COMPUTE. Its argument is a line of JSON, followed by up to four inputs:
//
//	{"function": "hmac", "hash": "sha256", "sizes": [3, 7]}
//	keymessage
//
// The result does not alias the argument.
func Call(arg []byte) (result []byte, err error) {
	header, rest, _ := bytes.Cut(arg, []byte{'\n'})
	if len(header) > maxHeader || len(rest) > maxInput {
		return nil, fmt.Errorf("the input exceeds the limit of %d MiB: process it in parts", maxInput>>20)
	}
	var r request
	if err := json.Unmarshal(header, &r); err != nil {
		return nil, err
	}
	for i, size := range r.Sizes {
		if size < 0 || size > len(rest) {
			return nil, errors.New("the sizes do not match the inputs")
		}
		r.inputs[i], rest = rest[:size:size], rest[size:]
	}
	function := functions[r.Function]
	if function == nil {
		return nil, unsupported("function", r.Function)
	}
	// The crypto packages panic at some invalid arguments, such as a forged state of a hash.
	defer func() {
		if v := recover(); v != nil {
			result, err = nil, fmt.Errorf("invalid argument: %v", v)
		}
	}()
	return function(&r)
}

func unsupported(kind, name string) error {
	return fmt.Errorf("the %s %q is not supported in Windrow", kind, name)
}
