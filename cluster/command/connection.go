package command

import (
	"cmp"
	"encoding/json"
	"errors"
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

// MaxFilled limits what references to secrets become, in bytes. A short text can refer to a long secret many times.
const MaxFilled = 128 << 10

// ErrTooMuchFilled reports that references exceed MaxFilled.
var ErrTooMuchFilled = errors.New("the secrets that it refers to are too long: the limit is 128 KiB")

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
		if b.Len()+len(value) > MaxFilled {
			return "", ErrTooMuchFilled
		}
		b.WriteString(value)
		text = after
	}
}

// Values of extra.tls, with the meanings of PostgreSQL's sslmode. Connections to mail servers have
// more: see MailServer.
const (
	TLSOff      = "off"
	TLSAllow    = "allow"     // only if the system insists
	TLSPrefer   = "prefer"    // if the system offers it
	TLSRequire  = "require"   // with any certificate
	TLSVerifyCA = "verify-ca" // with a certificate of the authority, for any name
	TLSVerify   = "verify"    // with a certificate for the host
)

// TLSModes lists these values, the weakest first.
var TLSModes = []string{TLSOff, TLSAllow, TLSPrefer, TLSRequire, TLSVerifyCA, TLSVerify}

// sslModes maps PostgreSQL's sslmode and MySQL's ssl_mode, in lower case, to these values.
var sslModes = map[string]string{
	"disable": TLSOff, "allow": TLSAllow, "prefer": TLSPrefer, "require": TLSRequire, "verify-ca": TLSVerifyCA, "verify-full": TLSVerify,
	"disabled": TLSOff, "preferred": TLSPrefer, "required": TLSRequire, "verify_ca": TLSVerifyCA, "verify_identity": TLSVerify,
}

// TLSSetting returns extra.tls, or the value that follows from the names that drivers and Airflow
// use. If it is empty, the type of the connection decides. An unknown value stays as it is.
func (c *Connection) TLSSetting() string {
	mode := cmp.Or(c.extraText("tls"), c.driverTLS())
	encrypts := slices.Contains([]string{TLSVerify, TLSVerifyCA, TLSStart, TLSImplicit}, mode) ||
		mode == "" && slices.Contains([]string{HTTPConnection, AWSConnection, SMTPConnection}, c.Type)
	switch {
	case encrypts && c.skipsVerification():
		return TLSRequire
	case mode == TLSVerify && c.extraFalse("ssl_check_hostname"):
		return TLSVerifyCA
	}
	return mode
}

// driverTLS returns the mode that the settings of a driver ask for.
func (c *Connection) driverTLS() string {
	text := cmp.Or(c.extraText("sslmode"), c.extraText("ssl_mode"))
	switch mode := cmp.Or(sslModes[strings.ToLower(text)], text); {
	case c.extraTrue("ssl_disabled"), c.extraTrue("disable_ssl") && c.extraTrue("disable_tls"):
		return TLSOff
	case mode == TLSRequire && c.Extra["ca"] != nil: // as in both databases
		return TLSVerifyCA
	case mode == "" && c.extraTrue("ssl"):
		return TLSVerify
	default:
		return mode
	}
}

// skipsVerification reports whether a setting of requests, boto3, PyMySQL, redis-py or Airflow's mail accepts any certificate.
func (c *Connection) skipsVerification() bool {
	requirement := strings.TrimPrefix(strings.ToLower(c.extraText("ssl_cert_reqs")), "cert_")
	return c.extraFalse("verify") || c.extraFalse("ssl_verify_cert") || requirement == "none" || c.extraText("ssl_context") == "none"
}

func (c *Connection) extraFalse(name string) bool { return string(c.Extra[name]) == "false" }

func (c *Connection) extraText(name string) (text string) {
	_ = json.Unmarshal(c.Extra[name], &text) // another type means no text
	return text
}

func (c *Connection) extraTrue(name string) (on bool) {
	_ = json.Unmarshal(c.Extra[name], &on)
	return on
}
