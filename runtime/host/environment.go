package host

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// Environment contains the environment variables with which a script module is imported. The
// methods of nil describe a module without any.
type Environment struct {
	text   []byte // JSON
	digest string // of text; it must not leave this process, because it confirms a guessed secret
	secret bool
}

// NewEnvironment returns an environment. secret says whether a value contains a secret.
func NewEnvironment(values map[string]string, secret bool) *Environment {
	text, _ := json.Marshal(values) // strings can always be encoded, and keys are sorted
	sum := sha256.Sum256(text)
	return &Environment{text: text, digest: hex.EncodeToString(sum[:]), secret: secret}
}

// identity returns a text that differs between environments.
func (e *Environment) identity() string {
	if e == nil {
		return ""
	}
	return ":" + e.digest
}

// JSON returns the variables as an object, or nil.
func (e *Environment) JSON() []byte {
	if e == nil {
		return nil
	}
	return e.text
}

func (e *Environment) hasSecrets() bool { return e != nil && e.secret }
