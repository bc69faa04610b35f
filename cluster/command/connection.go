package command

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Secret is the body of a secret's document as JSON.
type Secret struct {
	Description string   `json:"description,omitempty"`
	Modules     []string `json:"modules,omitempty"` // whose code can read the value, or AllModules
	Sealed      string   `json:"sealed"`            // the encrypted value, as the keyring returns it
}

// AllModules lets the code of all modules in a namespace read a secret.
const AllModules = "*"

// Connection is the body of a connection's document as JSON. It stores the
// address and credentials of an external system. Everything secret is
// encrypted.
type Connection struct {
	Type        string                     `json:"type"`
	Description string                     `json:"description,omitempty"`
	BaseURL     string                     `json:"base_url,omitempty"`
	Host        string                     `json:"host,omitempty"`
	Port        uint32                     `json:"port,omitempty"`
	Schema      string                     `json:"schema,omitempty"`
	Login       string                     `json:"login,omitempty"`
	Extra       map[string]json.RawMessage `json:"extra,omitempty"` // its entries that are not secret
	Modules     []string                   `json:"modules,omitempty"`
	// Password and Token report whether one is stored. Headers lists the names
	// of stored headers, and Hidden those of secret entries in Extra.
	Password bool     `json:"password,omitempty"`
	Token    bool     `json:"token,omitempty"`
	Headers  []string `json:"headers,omitempty"`
	Hidden   []string `json:"hidden,omitempty"`
	// Sealed is an encrypted ConnectionSecrets, as the keyring returns it.
	Sealed string `json:"sealed,omitempty"`
}

// Target returns the address of the external system. The connection's secrets
// are encrypted for this target only.
func (c *Connection) Target() string {
	if c.Type == HTTPConnection {
		return origin(c.BaseURL)
	}
	if endpoint := c.extraText("endpoint_url"); endpoint != "" && c.Type == AWSConnection {
		return origin(endpoint)
	}
	return fmt.Sprintf("%s://%s:%d", c.Type, c.Host, c.Port)
}

// origin returns the scheme, host and port of a URL.
func origin(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return text
	}
	return u.Scheme + "://" + u.Host
}

// ConnectionSecrets holds the fields of a connection that can never be read
// back.
type ConnectionSecrets struct {
	Password string                     `json:"password,omitempty"`
	Token    string                     `json:"token,omitempty"`
	Headers  map[string]string          `json:"headers,omitempty"`
	Extra    map[string]json.RawMessage `json:"extra,omitempty"`
}

// secretRef is the start of a reference to a secret.
const secretRef = "${secrets."

// SecretsNamed returns the names in all references ${secrets.NAME} of a text,
// in their order.
func SecretsNamed(text string) (names []string) {
	_, _ = FillSecrets(text, func(name string) (string, error) {
		names = append(names, name)
		return "", nil
	})
	return names
}

// FillSecrets replaces references to secrets by the values that get returns.
// References inside these values are not replaced.
func FillSecrets(text string, get func(name string) (string, error)) (string, error) {
	var b strings.Builder
	for {
		before, rest, ok := strings.Cut(text, secretRef)
		b.WriteString(before)
		if !ok {
			return b.String(), nil
		}
		name, after, closed := strings.Cut(rest, "}")
		if !closed {
			b.WriteString(secretRef + rest)
			return b.String(), nil
		}
		value, err := get(name)
		if err != nil {
			return "", err
		}
		b.WriteString(value)
		text = after
	}
}

// Values of extra.tls. Connections to mail servers have more: see MailServer.
const (
	TLSVerify = "verify" // TLS with a verified certificate
	TLSOff    = "off"
)

// TLSSetting returns extra.tls, or the value that follows from the names that Airflow
// uses. If it is empty, the type of the connection decides.
func (c *Connection) TLSSetting() string {
	if mode := c.extraText("tls"); mode != "" {
		return mode
	}
	switch mode := c.extraText("sslmode") + c.extraText("ssl_mode"); {
	case slices.Contains([]string{"disable", "DISABLED"}, mode), c.extraTrue("ssl_disabled"), c.extraTrue("disable_ssl") && c.extraTrue("disable_tls"):
		return TLSOff
	case slices.Contains([]string{"require", "verify-ca", "verify-full", "REQUIRED", "VERIFY_CA", "VERIFY_IDENTITY"}, mode), c.extraTrue("ssl"):
		return TLSVerify
	}
	return ""
}

func (c *Connection) extraText(name string) (text string) {
	_ = json.Unmarshal(c.Extra[name], &text) // another type means no text
	return text
}

func (c *Connection) extraTrue(name string) (on bool) {
	_ = json.Unmarshal(c.Extra[name], &on)
	return on
}
