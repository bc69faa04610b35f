package host

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"
)

// Environment contains the environment variables with which a script module is imported. The
// methods of nil describe a module without any.
type Environment struct {
	text   []byte // JSON
	digest string // of text; it is as confidential, because it confirms a guessed secret
	secret bool
	isDAGs bool // it belongs to a DAG folder
}

// NewEnvironment returns an environment. secret says whether a value contains a secret.
func NewEnvironment(values map[string]string, secret bool) *Environment {
	text, _ := json.Marshal(values) // strings can always be encoded, and keys are sorted
	sum := sha256.Sum256(text)
	return &Environment{text: text, digest: hex.EncodeToString(sum[:]), secret: secret}
}

// WithImport adds the settings that the files of a DAG folder can read, as the JSON member "=import". The image depends
// on id, not on the settings: attempts import those files again that have read any.
func (e *Environment) WithImport(id string, settings json.RawMessage) *Environment {
	if id == "" {
		return e
	}
	text := withMember(e.text, "=import", settings)
	return &Environment{text: text, digest: e.digest + id, secret: e.secret, isDAGs: true}
}

// withMember returns a JSON object with a further member. The object can be nil. No variable's name starts with "=".
func withMember(object []byte, name string, value json.RawMessage) []byte {
	text := fmt.Appendf(nil, "{%q:%s", name, value)
	if members := bytes.TrimPrefix(object, []byte("{")); bytes.HasPrefix(members, []byte(`"`)) {
		return append(append(text, ','), members...)
	}
	return append(text, '}')
}

// sentEnvironment is an Environment on its way to the node that imports the module.
type sentEnvironment struct {
	Text               []byte
	Digest             string
	HasSecrets, IsDAGs bool
}

// MarshalJSON implements json.Marshaler. The result contains the secrets.
func (e *Environment) MarshalJSON() ([]byte, error) {
	return json.Marshal(sentEnvironment{Text: e.text, Digest: e.digest, HasSecrets: e.secret, IsDAGs: e.isDAGs})
}

// UnmarshalJSON implements json.Unmarshaler.
func (e *Environment) UnmarshalJSON(b []byte) error {
	var sent sentEnvironment
	if err := json.Unmarshal(b, &sent); err != nil {
		return err
	}
	*e = Environment{text: sent.Text, digest: sent.Digest, secret: sent.HasSecrets, isDAGs: sent.IsDAGs}
	return nil
}

// importCPU returns the limit of the import's processor time. A DAG folder imports the packages of all its files.
func (e *Environment) importCPU() time.Duration {
	if e != nil && e.isDAGs {
		return 3 * importCPU
	}
	return importCPU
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
