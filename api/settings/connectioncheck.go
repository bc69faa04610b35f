package settings

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checkConnection checks the settings of a connection, except its secrets.
func checkConnection(ask *wire.ConnectionSettings) (*command.Connection, error) {
	b := &command.Connection{Type: ask.Type, Description: ask.Description, BaseURL: ask.BaseURL, Host: ask.Host, Port: ask.Port, Schema: ask.Schema,
		Login: ask.Login, Modules: ask.Modules}
	b.Type = cmp.Or(b.Type, wire.ConnectionHTTP)
	if known, ok := wire.FindConnectionType(b.Type); ok {
		b.Type = known.Name
	}
	b.Extra, _ = splitExtra(ask, &command.ConnectionSecrets{})
	if !submit.IsLowerName(b.Type) {
		return nil, endpoint.FieldError("type", "not a valid connection type: use a lower-case letter, followed by up to 62 of a-z, 0-9, _ and -")
	}
	if err := endpoint.CheckDescription(ask.Description); err != nil {
		return nil, err
	}
	for field, text := range map[string]string{"host": ask.Host, "schema": ask.Schema, "login": ask.Login} {
		if len(text) > 500 || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			return nil, endpoint.FieldError(field, "must have at most 500 bytes and no control characters")
		}
	}
	if ask.Port > 1<<16-1 {
		return nil, endpoint.FieldError("port", "must be at most 65535")
	}
	if err := checkModules(ask.Modules); err != nil {
		return nil, err
	}
	if b.Type != wire.ConnectionHTTP {
		if ask.BaseURL != "" {
			return nil, endpoint.FieldError("base_url", "only for connections of type http: use host, port and schema")
		}
		return b, nil
	}
	return b, baseURL(b)
}

// baseURL checks the base URL of an HTTP connection, or builds it from host,
// port and schema.
func baseURL(b *command.Connection) error {
	if b.BaseURL == "" {
		switch {
		case b.Host == "":
			return endpoint.FieldError("base_url", `required: set the address of the system, such as {"base_url": "https://api.example.com/v1"}`)
		case strings.Contains(b.Host, "://"): // the form that Airflow uses
			b.BaseURL = b.Host
		case strings.ContainsAny(b.Host, "/?#@"):
			return endpoint.FieldError("host", "not a valid host name: for a full URL use base_url")
		default:
			b.BaseURL = "http://" + b.Host
			if b.Schema != "" {
				b.BaseURL = b.Schema + "://" + b.Host
			}
		}
		if b.Port != 0 {
			u, err := url.Parse(b.BaseURL)
			if err != nil || u.Port() != "" {
				return endpoint.FieldError("port", "cannot be combined with this host")
			}
			u.Host = net.JoinHostPort(u.Hostname(), strconv.Itoa(int(b.Port)))
			b.BaseURL = u.String()
		}
	}
	u, err := url.Parse(b.BaseURL)
	switch {
	case err != nil || len(b.BaseURL) > MaxURL:
		return endpoint.FieldError("base_url", fmt.Sprintf("not a valid URL of up to %d bytes", MaxURL))
	case u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return endpoint.FieldError("base_url", "must start with https:// or http:// and a host")
	case u.User != nil:
		return endpoint.FieldError("base_url", `must not contain a password, because everyone can read it: use "login" and "password"`)
	case u.RawQuery != "" || u.ForceQuery || u.Fragment != "":
		return endpoint.FieldError("base_url", "must not contain ? or #: tasks add the rest of the URL. Set a key in extra.query")
	}
	return nil
}

// mergeSecrets combines the secrets of the request with those that the
// connection had.
func mergeSecrets(ask *wire.ConnectionSettings, had *command.ConnectionSecrets) (*command.ConnectionSecrets, error) {
	now := &command.ConnectionSecrets{Password: had.Password, Token: had.Token, Headers: had.Headers}
	if ask.Password != nil && *ask.Password != wire.Masked {
		now.Password = *ask.Password
	}
	if ask.Token != nil && *ask.Token != wire.Masked {
		now.Token = *ask.Token
	}
	if why := BadHeader("x", now.Token); why != "" {
		return nil, endpoint.FieldError("token", why)
	}
	if len(ask.Headers) > MaxHeaders {
		return nil, endpoint.FieldError("headers", fmt.Sprintf("the limit is %d", MaxHeaders))
	}
	if ask.Headers == nil {
		return now, nil
	}
	for _, name := range SortedNames(ask.Headers) {
		if why := BadHeader(name, ask.Headers[name]); why != "" {
			return nil, endpoint.FieldError("headers."+endpoint.Clip(name), why)
		}
	}
	var err error
	now.Headers, err = UnmaskHeaders(ask.Headers, had.Headers)
	return now, err
}

// checkMasks rejects a password, token or member of extra that is masked although nothing is stored for it.
func checkMasks(ask *wire.ConnectionSettings, had *command.ConnectionSecrets) error {
	switch {
	case ask.Password != nil && *ask.Password == wire.Masked && had.Password == "":
		return nothingToKeep("password")
	case ask.Token != nil && *ask.Token == wire.Masked && had.Token == "":
		return nothingToKeep("token")
	}
	for _, name := range SortedNames(ask.Extra) {
		if string(ask.Extra[name]) == mask && had.Extra[name] == nil {
			return nothingToKeep("extra." + endpoint.Clip(name))
		}
	}
	return nil
}

// splitExtra separates the public members of extra from the secret ones.
func splitExtra(ask *wire.ConnectionSettings, had *command.ConnectionSecrets) (open, secret map[string]json.RawMessage) {
	open, secret = map[string]json.RawMessage{}, map[string]json.RawMessage{}
	for name, value := range ask.Extra {
		old, kept := had.Extra[name]
		switch {
		case kept && string(value) == mask:
			secret[name] = old
		case isOpen(name, value) && !slices.Contains(parameterLists, name):
			open[name] = value
		default:
			secret[name] = value
		}
	}
	return open, secret
}

// openTexts lists the members of extra whose texts are public. A text under any
// other name may be a secret.
var openTexts = []string{"application_name", "auth_type", "charset", "cleartext_password", "client", "client_encoding", "cursor",
	"database", "dialect", "driver", "endpoint_url", "from_email", "location", "placeholder",
	"project", "region", "region_name", "role_arn", "schema", "scopes", "server_name", "services", "sqlalchemy_scheme",
	"ssl_cert_reqs", "ssl_context", "ssl_mode", "sslmode", "sslrootcert", "subject", "timezone", "tls", "token_url", "warehouse"}

// secretText finds secrets in texts with a harmless name: a URL with a
// password, a connection string, a signed URL, a PEM key, or a JSON Web Token.
var secretText = regexp.MustCompile(`(?i)://[^/\s]*:[^/\s]*@|(key|password|pwd|secret|signature|token|sig)\s*=|-----BEGIN|^eyJ[\w-]+\.[\w-]+\.`)

// isOpen reports whether a member of extra is public. Numbers and booleans are
// public unless their name suggests a secret. Texts are public only under a few
// names.
func isOpen(name string, value json.RawMessage) bool {
	var members map[string]json.RawMessage
	var items []json.RawMessage
	var text string
	switch {
	case json.Unmarshal(value, &text) == nil && text != "":
		return slices.Contains(openTexts, strings.ToLower(name)) && !secretText.MatchString(text) ||
			slices.Contains(certificateSettings, name) && isCertificates(value)
	case json.Unmarshal(value, &members) == nil && len(members) > 0:
		for member, v := range members {
			if !isOpen(member, v) {
				return false
			}
		}
	case json.Unmarshal(value, &items) == nil:
		return !slices.ContainsFunc(items, func(v json.RawMessage) bool { return !isOpen(name, v) })
	}
	return !slices.ContainsFunc([]string{"pass", "pwd", "pin", "secret", "token", "key", "credential", "private"}, func(part string) bool {
		return strings.Contains(strings.ToLower(name), part)
	})
}

// authorization returns an error if a connection has two ways to authenticate.
func authorization(b *command.Connection, now *command.ConnectionSecrets) error {
	if b.Type != wire.ConnectionHTTP {
		return nil
	}
	_, header := now.Headers["Authorization"]
	for name := range now.Headers {
		header = header || strings.EqualFold(name, "Authorization")
	}
	basic := b.Login != "" || now.Password != ""
	ways := slices.DeleteFunc([]bool{now.Token != "", basic, header, now.Extra["keyfile_dict"] != nil}, func(used bool) bool { return !used })
	if len(ways) > 1 {
		return endpoint.FieldError("",
			`more than one way to authenticate: use only one of "token", "login" with "password", a header "Authorization", or extra.keyfile_dict`)
	}
	return nil
}
