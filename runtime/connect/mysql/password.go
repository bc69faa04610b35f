package mysql

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1" //nolint:gosec // the protocol demands it
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"hash"

	"filippo.io/edwards25519"
)

// Login methods. MySQL's and MariaDB's descriptions of the connection phase define their proofs.
const (
	methodOld         = "mysql_old_password"
	methodNative      = "mysql_native_password"
	methodClear       = "mysql_clear_password"
	methodSHA256      = "sha256_password"
	methodCachingSHA2 = "caching_sha2_password"
	methodEd25519     = "client_ed25519"
)

func digest(h hash.Hash, parts ...[]byte) []byte {
	h.Reset()
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

// scramble returns the proof of methodNative or methodCachingSHA2. It is empty, but not nil, without a password.
func scramble(method string, salt, password []byte) []byte {
	if len(password) == 0 {
		return []byte{}
	}
	var proof, mask []byte
	if method == methodNative {
		h := sha1.New() //nolint:gosec // the protocol demands it
		proof = digest(h, password)
		mask = digest(h, salt, digest(h, proof))
	} else {
		h := sha256.New()
		proof = digest(h, password)
		mask = digest(h, digest(h, proof), salt)
	}
	subtle.XORBytes(proof, proof, mask)
	return proof
}

// signSalt returns the proof of methodEd25519: a signature as in RFC 8032, 5.1.6, whose
// private key is the password. crypto/ed25519 accepts only keys of 32 bytes.
func signSalt(salt, password []byte) []byte {
	h := sha512.New()
	key := digest(h, password)
	// The scalars refuse only other lengths than these.
	secret, _ := edwards25519.NewScalar().SetBytesWithClamping(key[:32])
	nonce, _ := edwards25519.NewScalar().SetUniformBytes(digest(h, key[32:], salt))
	public, commitment := new(edwards25519.Point).ScalarBaseMult(secret).Bytes(), new(edwards25519.Point).ScalarBaseMult(nonce).Bytes()
	challenge, _ := edwards25519.NewScalar().SetUniformBytes(digest(h, commitment, public, salt))
	return append(commitment, edwards25519.NewScalar().MultiplyAdd(challenge, secret, nonce).Bytes()...)
}

// encryptPassword encrypts the password for a server that needs it on a connection without TLS.
func encryptPassword(password string, salt []byte, key *rsa.PublicKey) ([]byte, error) {
	plain := append([]byte(password), 0)
	for i := range plain {
		plain[i] ^= salt[i%len(salt)]
	}
	return rsa.EncryptOAEP(sha1.New(), rand.Reader, key, plain, nil) //nolint:gosec // the protocol demands it
}
