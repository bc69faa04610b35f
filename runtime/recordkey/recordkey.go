// Package recordkey encrypts the records of functions and their images. They contain whatever a function has seen.
package recordkey

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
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
