// Package keyring encrypts secrets before they leave the node that received
// them. So the log, the store and backups only contain encrypted secrets, which
// only a server with the cluster's key can decrypt.
//
// It uses envelope encryption: each secret has its own key, which is encrypted
// with the cluster's key. Each secret is bound to its owner, so that nobody
// with write access to the records can replace one secret with another.
package keyring

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
)

// Errors of Seal and Open.
var (
	// ErrNoKey reports that the node lacks the key that encrypts secrets.
	ErrNoKey = errors.New("this server lacks the key that encrypts secrets: run `windrow cluster secrets-key rotate`, which gives all servers the same keys")
	// ErrUnknownKey reports that a secret was encrypted with a key that this
	// server does not have.
	ErrUnknownKey = errors.New("encrypted with a key that this server lacks")
	// ErrDamaged reports that a text is not an encrypted secret, or belongs to
	// another owner.
	ErrDamaged = errors.New("damaged secret")
)

const (
	keySize = 32
	// version is the prefix of an encrypted secret, and identifies its format.
	version = "v1"
)

// key is a key of the cluster. It encrypts the keys of secrets.
type key struct {
	id   string
	line string // of a key file
	aead cipher.AEAD
}

// Keyring contains the cluster's keys. One of them encrypts, and all of them
// decrypt. The zero Keyring has no key.
type Keyring struct {
	// Active returns the id of the key that encrypts. If it returns nothing or is
	// nil, the first key does. Set it before the first use.
	Active func() string

	mu   sync.RWMutex
	keys []key
}

// New returns a keyring with a new key.
func New() *Keyring {
	var raw [keySize]byte
	_, _ = rand.Read(raw[:]) // never fails
	return &Keyring{keys: []key{newKey(raw[:])}}
}

func newKey(raw []byte) key {
	return key{id: idOf(raw), line: base64.StdEncoding.EncodeToString(raw), aead: gcm(raw)}
}

// Load reads keys from a file, which has 32 bytes in base64 per line. An empty
// name returns an empty keyring.
func Load(name string) (*Keyring, error) {
	if name == "" {
		return &Keyring{}, nil
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("read the secrets key: %w", err)
	}
	k, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s is damaged or not a key file: %w. "+
			"Restore it from a backup, or copy the file from another server; without this key, stored secrets cannot be read", name, err)
	}
	return k, nil
}

// Parse parses the content of a key file.
func Parse(text []byte) (*Keyring, error) {
	k := &Keyring{}
	for n, line := range bytes.Split(text, []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		raw, err := base64.StdEncoding.DecodeString(string(line))
		if err != nil || len(raw) != keySize {
			return nil, fmt.Errorf("line %d must have %d bytes in base64", n+1, keySize)
		}
		k.keys = append(k.keys, newKey(raw))
	}
	if len(k.keys) == 0 {
		return nil, errors.New("the file contains no key")
	}
	return k, nil
}

// idOf returns an id that identifies a key without revealing it.
func idOf(raw []byte) string {
	sum := sha256.Sum256(append([]byte("windrow key id "), raw...))
	return hex.EncodeToString(sum[:6])
}

func gcm(raw []byte) cipher.AEAD {
	block, err := aes.NewCipher(raw)
	if err != nil {
		panic(err) // never happens, because the length is valid
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err)
	}
	return aead
}

// list returns the keys. Nobody changes them.
func (k *Keyring) list() []key {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.keys
}

// Add adds the keys of another keyring below those that this one has.
func (k *Keyring) Add(from *Keyring) {
	added := from.list()
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := slices.Clone(k.keys)
	for _, c := range added {
		if !slices.ContainsFunc(keys, func(has key) bool { return has.id == c.id }) {
			keys = append(keys, c)
		}
	}
	k.keys = keys
}

// Remove removes a key.
func (k *Keyring) Remove(id string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.keys = slices.DeleteFunc(slices.Clone(k.keys), func(c key) bool { return c.id == id })
}

// Lines returns those of the given keys that the keyring has, as lines of a key
// file.
func (k *Keyring) Lines(ids ...string) (lines []string) {
	for _, c := range k.list() {
		if slices.Contains(ids, c.id) {
			lines = append(lines, c.line)
		}
	}
	return lines
}

// IDs returns the ids of the keys in their order.
func (k *Keyring) IDs() (ids []string) {
	for _, c := range k.list() {
		ids = append(ids, c.id)
	}
	return ids
}

// Has reports whether the keyring contains a key.
func (k *Keyring) Has(id string) bool { return slices.Contains(k.IDs(), id) }

// Encrypting returns the id of the key that encrypts, or nothing if the keyring
// lacks it.
func (k *Keyring) Encrypting() string {
	if c := k.encrypting(); c != nil {
		return c.id
	}
	return ""
}

func (k *Keyring) encrypting() *key {
	active := ""
	if k.Active != nil {
		active = k.Active()
	}
	for _, c := range k.list() {
		if active == "" || c.id == active {
			return &c
		}
	}
	return nil // another key would encrypt what the other servers cannot read
}

// KeyOf returns the id of the key that encrypts a secret, or nothing if the text is not
// an encrypted secret.
func KeyOf(sealed string) string {
	if parts := strings.Split(sealed, "."); len(parts) == 4 {
		return parts[1]
	}
	return ""
}

// encodeOwner encodes the owner to which a secret is bound.
func encodeOwner(owner []string) []byte {
	var b []byte
	for _, s := range owner {
		b = append(b, fmt.Sprintf("%d:%s;", len(s), s)...)
	}
	return b
}

// Seal encrypts a secret. The names in owner are its kind, namespace
// and name, and optionally the target system.
func (k *Keyring) Seal(secret []byte, owner ...string) (string, error) {
	by := k.encrypting()
	if by == nil {
		return "", ErrNoKey
	}
	dataKey := make([]byte, keySize)
	_, _ = rand.Read(dataKey) // never fails
	aad := encodeOwner(owner)
	wrappedKey := by.aead.Seal(nil, nil, dataKey, append([]byte("key "), aad...)) //nolint:gosec // it draws its nonce itself
	text := gcm(dataKey).Seal(nil, nil, secret, aad)                              //nolint:gosec // the same
	return strings.Join([]string{version, by.id, enc(wrappedKey), enc(text)}, "."), nil
}

// Open decrypts a secret. The names in owner must be exactly those that Seal received.
func (k *Keyring) Open(sealed string, owner ...string) ([]byte, error) {
	parts := strings.Split(sealed, ".")
	if len(parts) != 4 || parts[0] != version {
		return nil, ErrDamaged
	}
	wrappedKey, err1 := base64.RawURLEncoding.DecodeString(parts[2])
	text, err2 := base64.RawURLEncoding.DecodeString(parts[3])
	if err1 != nil || err2 != nil {
		return nil, ErrDamaged
	}
	aad := encodeOwner(owner)
	for _, c := range k.list() {
		if c.id != parts[1] {
			continue
		}
		dataKey, err := c.aead.Open(nil, nil, wrappedKey, append([]byte("key "), aad...))
		if err != nil || len(dataKey) != keySize {
			return nil, ErrDamaged
		}
		secret, err := gcm(dataKey).Open(nil, nil, text, aad)
		if err != nil {
			return nil, ErrDamaged
		}
		return secret, nil
	}
	return nil, ErrUnknownKey
}

func enc(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }
