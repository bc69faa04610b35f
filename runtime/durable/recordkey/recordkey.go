// Package recordkey encrypts the records of functions and their images. They contain whatever a function has seen.
package recordkey

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
)

// Key is one generation of a namespace's key.
type Key [32]byte

// ErrOpen reports that data cannot be decrypted.
var ErrOpen = errors.New("it is damaged, or was encrypted with another key")

// saltSize is the number of bytes before the ciphertext.
const saltSize = 24

// Seal encrypts data of an owner, such as the id of a task. Equal data of one owner give equal bytes, so that a blob is stored
// once. All others get their own key for AES-GCM, so there is no limit on their number.
func (k *Key) Seal(plain []byte, owner string) []byte {
	salt := mac(mac(k[:], []byte("salt "+owner)), plain)[:saltSize]
	aead, nonce := k.cipher(salt)
	return aead.Seal(salt, nonce, plain, []byte(owner))
}

// Open decrypts what Seal has returned for the same owner.
func (k *Key) Open(sealed []byte, owner string) ([]byte, error) {
	if len(sealed) < saltSize {
		return nil, ErrOpen
	}
	aead, nonce := k.cipher(sealed[:saltSize])
	plain, err := aead.Open(nil, nonce, sealed[saltSize:], []byte(owner))
	if err != nil {
		return nil, ErrOpen
	}
	return plain, nil
}

func (k *Key) cipher(salt []byte) (aead cipher.AEAD, nonce []byte) {
	block, _ := aes.NewCipher(mac(k[:], append([]byte("key "), salt...))) // the size of the key is right
	aead, _ = cipher.NewGCM(block)
	return aead, make([]byte, aead.NonceSize())
}

func mac(key, data []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	return h.Sum(nil)
}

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

// SealBase encrypts the beginning that several records of a task share.
func (r Ring) SealBase(base []byte, task string) []byte { return r.Seal(base, "base of "+task) }

// OpenRecord undoes SealBase and SealRecord, and joins the two parts. base is nil if there is none.
func (r Ring) OpenRecord(base, sealed []byte, task string) (record []byte, secrets []string, err error) {
	rest, err := r.Open(sealed, task)
	if err == nil && base != nil {
		record, err = r.Open(base, "base of "+task)
	}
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
			return append(record, rest...), secrets, nil
		}
		secrets = append(secrets, string(rest[:n]))
		rest = rest[n:]
	}
}
