package recordkey

import (
	"encoding/binary"
	"errors"
	"slices"
)

// Ring holds all generations of a namespace's key, the current one first. Only that one encrypts, so an
// earlier generation opens nothing that was written after it was replaced.
type Ring []Key

// Bytes encodes the ring for ParseRing.
func (r Ring) Bytes() []byte {
	var b []byte
	for _, k := range r {
		b = append(b, k[:]...)
	}
	return b
}

// ParseRing decodes a ring with at least one key.
func ParseRing(b []byte) (Ring, error) {
	if len(b) == 0 || len(b)%len(Key{}) != 0 {
		return nil, errors.New("the record keys are damaged")
	}
	var r Ring
	for k := range slices.Chunk(b, len(Key{})) {
		r = append(r, Key(k))
	}
	return r, nil
}

// Seal encrypts data with the current generation. See Key.Seal.
func (r Ring) Seal(plain []byte, owner string) []byte { return r[0].Seal(plain, owner) }

// Open decrypts what any generation has sealed for the same owner.
func (r Ring) Open(sealed []byte, owner string) ([]byte, error) {
	for i := range r {
		if plain, err := r[i].Open(sealed, owner); err == nil {
			return plain, nil
		}
	}
	return nil, ErrOpen
}

// SealRecord encrypts the record of a task together with the secrets that its function has read.
func (r Ring) SealRecord(record []byte, secrets []string, task string) []byte {
	var plain []byte
	for _, s := range secrets {
		if s != "" {
			plain = append(binary.AppendUvarint(plain, uint64(len(s))), s...)
		}
	}
	return r.Seal(append(append(plain, 0), record...), task)
}

// OpenRecord undoes SealRecord.
func (r Ring) OpenRecord(sealed []byte, task string) (record []byte, secrets []string, err error) {
	rest, err := r.Open(sealed, task)
	if err != nil {
		return nil, nil, err
	}
	for {
		n, used := binary.Uvarint(rest)
		if used <= 0 || n > uint64(len(rest)-used) {
			return nil, nil, ErrOpen
		}
		rest = rest[used:]
		if n == 0 {
			return rest, secrets, nil
		}
		secrets = append(secrets, string(rest[:n]))
		rest = rest[n:]
	}
}
