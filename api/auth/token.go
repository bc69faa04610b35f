package auth

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Prefix is the prefix of every token, so that scanners for leaked secrets
// recognize it.
const Prefix = "wrt_"

// FileName is the name of the file in the data folder with the administrator's
// token.
const FileName = "admin.token"

// Token is a bearer token. It only contains the SHA-256 of the text.
type Token struct{ sum [sha256.Size]byte }

// NewToken returns the Token for a text.
func NewToken(text string) (*Token, error) {
	if !strings.HasPrefix(text, Prefix) || len(text) < len(Prefix)+43 {
		return nil, fmt.Errorf("a token must be %s and at least 43 random characters", Prefix)
	}
	return &Token{sum: sha256.Sum256([]byte(text))}, nil
}

// Sum returns the token with the given SHA-256.
func Sum(sum [sha256.Size]byte) *Token { return &Token{sum: sum} }

// ParseSum returns the token whose SHA-256 is given in hexadecimal.
func ParseSum(text string) (*Token, error) {
	sum, err := hex.DecodeString(text)
	if err != nil || len(sum) != sha256.Size {
		return nil, fmt.Errorf("%q is not a SHA-256: use 64 hexadecimal digits", text)
	}
	return Sum([sha256.Size]byte(sum)), nil
}

// Sum returns the SHA-256 of the token, which can be stored without revealing
// the token.
func (t *Token) Sum() [sha256.Size]byte { return t.sum }

// Generate returns a random token with 256 bits.
func Generate() string {
	var b [32]byte
	_, _ = rand.Read(b[:]) // never fails
	return Prefix + base64.RawURLEncoding.EncodeToString(b[:])
}

// Load reads the token in a data folder. If there is none, it creates one that
// only the node's user can read. created reports whether it did so.
func Load(dir string) (t *Token, created bool, err error) {
	path := filepath.Join(dir, FileName)
	t, err = ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		made := Generate()
		if err := write(path, made); err != nil {
			return nil, false, err
		}
		t, err = NewToken(made)
		return t, true, err
	}
	if err != nil {
		return nil, false, fmt.Errorf("%w: delete the file to create a new token", err)
	}
	return t, false, nil
}

// ReadFile reads the token in a file.
func ReadFile(path string) (*Token, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read token: %w", err)
	}
	t, err := NewToken(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return t, nil
}

// write writes the file atomically. It never replaces an existing one.
func write(path, token string) error {
	f, err := os.CreateTemp(filepath.Dir(path), FileName+".*") // mode 0600
	if err != nil {
		return fmt.Errorf("write token: %w", err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // the linked file remains
	_, err = f.WriteString(token + "\n")
	if err == nil {
		err = f.Sync()
	}
	err = cmp.Or(err, f.Close())
	if err == nil {
		err = os.Link(f.Name(), path)
	}
	if err != nil {
		return fmt.Errorf("write token: %w", err)
	}
	return nil
}

// Identify implements Guard for the administrator's token.
func (t *Token) Identify(authorization []byte) *Access {
	if !t.Allow(authorization) {
		return nil
	}
	return Admin()
}

// Empty implements Guard.
func (t *Token) Empty() bool { return false }

// Allow reports whether a header is "Bearer TOKEN". It takes the same time for any wrong
// token.
func (t *Token) Allow(authorization []byte) bool {
	sent, ok := Sent(authorization)
	return ok && t.Equal(sent)
}

// Equal compares two tokens in constant time.
func (t *Token) Equal(other *Token) bool {
	return subtle.ConstantTimeCompare(t.sum[:], other.sum[:]) == 1
}

// Sent returns the token in an Authorization header.
func Sent(authorization []byte) (*Token, bool) {
	const scheme = "bearer "
	if len(authorization) < len(scheme) || !bytes.EqualFold(authorization[:len(scheme)], []byte(scheme)) {
		return nil, false
	}
	return Sum(sha256.Sum256(bytes.TrimSpace(authorization[len(scheme):]))), true
}
