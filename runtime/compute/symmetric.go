package compute

import (
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	_ "crypto/md5" //nolint:gosec // tasks need it for checksums
	"crypto/pbkdf2"
	_ "crypto/sha1"   //nolint:gosec // tasks need it for older protocols
	_ "crypto/sha256" // registers the hash
	_ "crypto/sha3"   // registers the hash
	_ "crypto/sha512" // registers the hash
	"encoding"
	"fmt"
	"hash"
	"hash/crc32"
	"strconv"
)

var hashes = map[string]crypto.Hash{
	"md5": crypto.MD5, "sha1": crypto.SHA1, "sha224": crypto.SHA224, "sha256": crypto.SHA256, "sha384": crypto.SHA384, "sha512": crypto.SHA512,
	"sha3-256": crypto.SHA3_256, "sha3-384": crypto.SHA3_384, "sha3-512": crypto.SHA3_512,
}

func (r *request) hash() (crypto.Hash, error) {
	if h, ok := hashes[r.Hash]; ok {
		return h, nil
	}
	return 0, unsupported("hash", r.Hash)
}

type resumableHash interface {
	hash.Hash
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// resumeHash takes the state of a hash, which is empty at first, and more data.
func resumeHash(r *request) (resumableHash, error) {
	kind, err := r.hash()
	if err != nil {
		return nil, err
	}
	h, ok := kind.New().(resumableHash)
	if !ok {
		return nil, unsupported("hash", r.Hash)
	}
	if state := r.inputs[0]; len(state) > 0 {
		if err := h.UnmarshalBinary(state); err != nil {
			return nil, err
		}
	}
	_, err = h.Write(r.inputs[1])
	return h, err
}

func hashUpdate(r *request) ([]byte, error) {
	h, err := resumeHash(r)
	if err != nil {
		return nil, err
	}
	return h.MarshalBinary()
}

func hashDigest(r *request) ([]byte, error) {
	h, err := resumeHash(r)
	if err != nil {
		return nil, err
	}
	return h.Sum(nil), nil
}

// updateCRC32 adds the input to Checksum, and returns the sum as a decimal number.
func updateCRC32(r *request) ([]byte, error) {
	return strconv.AppendUint(nil, uint64(crc32.Update(r.Checksum, crc32.IEEETable, r.inputs[0])), 10), nil
}

// authenticate takes a key and a message, and returns their HMAC.
func authenticate(r *request) ([]byte, error) {
	h, err := r.hash()
	if err != nil {
		return nil, err
	}
	mac := hmac.New(h.New, r.inputs[0])
	mac.Write(r.inputs[1])
	return mac.Sum(nil), nil
}

// Limits of a key derivation.
const (
	maxDerived    = 1024 // bytes
	maxIterations = 5_000_000
)

// derivePBKDF2 takes a password and a salt, and returns Length bytes.
func derivePBKDF2(r *request) ([]byte, error) {
	h, err := r.hash()
	if err != nil {
		return nil, err
	}
	if r.Length > maxDerived || r.Iterations < 1 || r.Iterations > maxIterations {
		return nil, fmt.Errorf("PBKDF2 accepts 1 to %d iterations, and derives up to %d bytes", maxIterations, maxDerived)
	}
	return pbkdf2.Key(h.New, string(r.inputs[0]), r.inputs[1], r.Iterations, r.Length)
}

// deriveHKDF takes a secret, a salt and an info, and returns Length bytes.
func deriveHKDF(r *request) ([]byte, error) {
	h, err := r.hash()
	if err != nil {
		return nil, err
	}
	if r.Length > maxDerived {
		return nil, fmt.Errorf("HKDF derives up to %d bytes", maxDerived)
	}
	return hkdf.Key(h.New, r.inputs[0], r.inputs[1], string(r.inputs[2]), r.Length)
}

// newGCM returns AES-GCM with tags of 16 bytes. The inputs are the key, the nonce, the text and the additional data.
func newGCM(r *request) (cipher.AEAD, error) {
	block, err := aes.NewCipher(r.inputs[0])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithNonceSize(block, len(r.inputs[1]))
}

func encrypt(r *request) ([]byte, error) {
	gcm, err := newGCM(r)
	if err != nil {
		return nil, err
	}
	return gcm.Seal(nil, r.inputs[1], r.inputs[2], r.inputs[3]), nil
}

func decrypt(r *request) ([]byte, error) {
	gcm, err := newGCM(r)
	if err != nil {
		return nil, err
	}
	return gcm.Open(nil, r.inputs[1], r.inputs[2], r.inputs[3])
}
