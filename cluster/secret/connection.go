package secret

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Target is a connection with its credentials. Callers must not change it.
type Target struct {
	Namespace, Name string
	Version         uint64 // changes whenever the connection changes, or a secret that it refers to
	Type            string // never an alias
	BaseURL         string // only for HTTP
	IsWebhook       bool   // the path / means BaseURL itself, without a slash at its end
	Host            string
	Port            int // 0 means the default of the type
	Schema          string
	Login           string
	Password, Token string                     // secret
	Headers         map[string]string          // secret
	Extra           map[string]json.RawMessage // partly secret
	// Hide lists the credentials in Headers and Extra, and the values of all secrets that the connection refers to.
	Hide []string
	// Others lists further connections for the same address, among which the driver's login chooses.
	Others []*Target
}

// read returns a connection without its secrets.
func (s *Store) read(namespace, name string) (*command.Connection, error) {
	key := documentKey{kind: command.KindConnection, namespace: namespace, name: name}
	return s.connections.get(s.Documents, key, func(r *reader) (*command.Connection, error) { return readConnection(r, key) })
}

func readConnection(r *reader, key documentKey) (*command.Connection, error) {
	d, ok := r.document(key)
	if !ok {
		return nil, fmt.Errorf("no connection %q in namespace %q: create it with windrow connection set %[1]s URL, or PUT /v1/connections/%[1]s",
			key.name, key.namespace)
	}
	var body command.Connection
	if err := json.Unmarshal(d.Body, &body); err != nil {
		return nil, fmt.Errorf("connection %s cannot be read", key.name)
	}
	return &body, nil
}

// Target returns a connection with its credentials.
func (s *Store) Target(namespace, name string) (*Target, error) {
	key := documentKey{kind: command.KindConnection, namespace: namespace, name: name}
	return s.targets.get(s.Documents, key, func(r *reader) (*Target, error) {
		body, err := readConnection(r, key)
		if err != nil {
			return nil, err
		}
		t, err := s.decrypt(r, namespace, name, body)
		if err != nil {
			return nil, err
		}
		readAirflowNames(t, body)
		t.Version = versionOf(r.sources)
		return t, nil
	})
}

// versionOf returns a number that changes with every change of the documents.
func versionOf(sources []source) uint64 {
	h := fnv.New64a()
	for i := range sources {
		_, _ = h.Write(sources[i].body)
	}
	return h.Sum64()
}

// decrypt adds the credentials to a connection.
func (s *Store) decrypt(r *reader, namespace, name string, body *command.Connection) (*Target, error) {
	t := &Target{Namespace: namespace, Name: name, Type: body.Type, BaseURL: body.BaseURL, Host: body.Host, Port: int(body.Port), Schema: body.Schema,
		Login: body.Login, Extra: maps.Clone(body.Extra)}
	if known, ok := wire.FindConnectionType(body.Type); ok {
		t.Type = known.Name
	}
	if body.Sealed == "" {
		return t, nil
	}
	raw, err := s.Keys.Open(body.Sealed, command.KindConnection, namespace, name, body.Target())
	var own command.ConnectionSecrets
	if err == nil && json.Unmarshal(raw, &own) != nil {
		err = keyring.ErrDamaged
	}
	if err != nil {
		s.Log.Warn("the secrets of a connection cannot be decrypted", "namespace", namespace, "connection", name, "err", err)
		return nil, fmt.Errorf("the secrets of connection %s cannot be decrypted (%w): %s", name, err, shareKeys)
	}
	return t, s.fill(r, t, &own)
}

// maxCredentials limits the credentials of a connection, because a worker searches responses for each one.
const maxCredentials = 100

// fill adds the secrets to a target. It replaces references such as ${secrets.NAME}.
func (s *Store) fill(r *reader, t *Target, own *command.ConnectionSecrets) (err error) {
	size := 0 // of all values so far
	fill := func(text string) string {
		filled, ferr := command.FillSecrets(text, func(secret string) (string, error) {
			value, err := s.value(r, t.Namespace, secret)
			size += len(value)
			if size > command.MaxFilled {
				return "", fmt.Errorf("connection %s: %w", t.Name, command.ErrTooMuchFilled)
			}
			t.Hide = append(t.Hide, value)
			return value, err
		})
		if ferr != nil {
			err = ferr
		}
		if filled != text {
			t.Hide = append(t.Hide, filled)
		}
		return filled
	}
	t.Password, t.Token = fill(own.Password), fill(own.Token)
	t.Headers = map[string]string{}
	for header, value := range own.Headers {
		t.Headers[header] = fill(value)
		t.Hide = append(t.Hide, credentialsIn(header, t.Headers[header])...)
	}
	if t.Extra == nil {
		t.Extra = map[string]json.RawMessage{}
	}
	for name, value := range own.Extra {
		var text string
		var parameters map[string]string
		switch {
		case json.Unmarshal(value, &text) == nil && text != "":
			text = fill(text)
			t.Hide = append(t.Hide, credentialsIn(name, text)...)
			value, _ = json.Marshal(text) // a string can always be encoded
		case (name == "query" || name == "token_params") && json.Unmarshal(value, &parameters) == nil:
			for parameter, text := range parameters {
				parameters[parameter] = fill(text)
				t.Hide = append(t.Hide, credentialsInQuery(parameter, parameters[parameter])...)
			}
			value, _ = json.Marshal(parameters)
		}
		t.Extra[name] = value
	}
	t.Hide = slices.Compact(slices.Sorted(slices.Values(t.Hide)))
	if err == nil && len(t.Hide) > maxCredentials {
		return fmt.Errorf("connection %s has too many credentials: the limit is %d", t.Name, maxCredentials)
	}
	return err
}

// mailSecurity maps the values of a connection to those of the mail client.
var mailSecurity = map[string]mail.Security{command.TLSStart: mail.StartTLS, command.TLSImplicit: mail.Implicit, command.TLSNone: mail.Clear}

// Relay returns the mail server of a connection, and the sender of its mails.
func (s *Store) Relay(namespace, name string) (server *mail.Server, from string, err error) {
	body, err := s.read(namespace, name)
	if err != nil {
		return nil, "", err
	}
	m, err := body.MailServer()
	if err != nil {
		return nil, "", fmt.Errorf("connection %s: %w", name, err)
	}
	t, err := s.Target(namespace, name)
	if err != nil {
		return nil, "", err
	}
	return &mail.Server{Host: m.Host, Port: int(m.Port), Security: mailSecurity[m.TLS], Login: t.Login, Password: t.Password}, m.From, nil
}

// Description is the public part of a connection.
type Description struct {
	Type   string                     `json:"type"`
	Host   string                     `json:"host,omitempty"`
	Port   uint32                     `json:"port,omitempty"`
	Schema string                     `json:"schema,omitempty"`
	Login  string                     `json:"login,omitempty"`
	Extra  map[string]json.RawMessage `json:"extra,omitempty"`

	BaseURL string `json:"base_url,omitempty"`
	// Hidden lists the fields that have a value which tasks cannot read: password, token, extra.NAME and headers.NAME.
	Hidden []string `json:"hidden,omitempty"`
}

// Describe returns the public part of a connection that a task names. If the task can use all connections,
// it returns nil for one that does not exist.
func (s *Store) Describe(task *queue.Spec, name string) (*Description, error) {
	g, err := s.grants(task)
	if err != nil {
		return nil, err
	}
	own, ok := g.find(name)
	if !ok {
		return nil, notNamed(name)
	}
	if _, exists := s.Documents.Document(command.KindConnection, task.Namespace, own, 0); !exists && g.all && task.Module != queue.Builtin {
		return nil, nil //nolint:nilnil // documented
	}
	return s.describe(task.Namespace, task.Module, own)
}

func (s *Store) describe(namespace, module, name string) (*Description, error) {
	c, err := s.read(namespace, name)
	if err != nil {
		return nil, err
	}
	if !allows(c, module) {
		return nil, notAllowed(module, name)
	}
	d := &Description{Type: cmp.Or(c.Type, wire.ConnectionHTTP), Host: c.Host, Port: c.Port, Schema: c.Schema, Login: c.Login, Extra: c.Extra}
	if known, ok := wire.FindConnectionType(c.Type); ok {
		d.Type = known.Name
	}
	d.BaseURL, d.Hidden = c.BaseURL, hiddenFields(c)
	return d, nil
}

func hiddenFields(c *command.Connection) (fields []string) {
	if c.Password {
		fields = append(fields, "password")
	}
	if c.Token {
		fields = append(fields, "token")
	}
	for _, name := range c.Hidden {
		fields = append(fields, "extra."+name)
	}
	for _, name := range c.Headers {
		fields = append(fields, "headers."+name)
	}
	return fields
}

// A connection stores all headers and most extra settings encrypted, because each one could be a
// credential. But most are not, and values such as an API version or a tenant also occur in the
// data of responses. These expressions tell them apart. They match names as wordsOf returns them.
var (
	// The last word of a name says what the value is: a token_url is a URL, and an X-Auth-Type a type.
	credentialName = regexp.MustCompile(`(authori[sz]ation|authentication|bearer|cookie|credentials?|jwt|pass(code|phrase|word|wd)|pwd|secret|signature|token|` +
		`(^| )(auth|dsn|pass|pin|sas|sig|sign)|` +
		`(access|account|admin|api|app|application|auth|client|consumer|developer|functions|licen[sc]e|master|private|` +
		`secret|service|shared|signing|subscription|user) ?key)( (v?[0-9]+|value))?$`)
	// dataKeyName matches keys that say where data is.
	dataKeyName    = regexp.MustCompile(`(cache|idempotency|issue|object|partition|primary|routing|row|shard|sort|space) ?key$`)
	doubtfulName   = regexp.MustCompile(`auth($|[^o])|credential|key|pass|private|secret|session|token`)
	identifierName = regexp.MustCompile(`^accept|^content |account|agent|organi[sz]ation|project|tenant|version|workspace`)

	wordBreak   = regexp.MustCompile(`([a-z0-9])([A-Z])|[^a-zA-Z0-9]+`)
	longWord    = regexp.MustCompile(`[\w+=-]{16,}`)
	shortWord   = regexp.MustCompile(`^[\w+/=-]{8,}$`)
	randomPart  = regexp.MustCompile(`[a-zA-Z][0-9]+[a-zA-Z]|[0-9][a-zA-Z]+[0-9]|[a-z][A-Z]{2,}[a-z]+[A-Z]|[0-9]{16}`)
	urlPassword = regexp.MustCompile(`://[^/\s]*:[^/\s]*@`)
)

// credentialsIn returns the credentials in the value of a header or of an extra setting.
func credentialsIn(name, value string) []string {
	if !isCredential(wordsOf(name), value) {
		return nil
	}
	found := []string{value}
	// A system can return the key of "Token KEY" without the scheme.
	if _, key, ok := strings.Cut(value, " "); ok && strings.HasSuffix(strings.ToLower(name), "authorization") {
		found = append(found, strings.TrimSpace(key))
	}
	return found
}

// isCredential decides by the name if that is clear, and else by whether the value looks generated.
func isCredential(name, value string) bool {
	switch {
	case credentialName.MatchString(name):
		return true
	case dataKeyName.MatchString(name):
		return false
	case doubtfulName.MatchString(name):
		return looksGenerated(value) || shortWord.MatchString(value) && randomPart.MatchString(value)
	}
	return !identifierName.MatchString(name) && looksGenerated(value)
}

// wordsOf returns the words of a name in lower case, such as "x api key" for X-Api-Key and xApiKey.
func wordsOf(name string) string { return strings.ToLower(wordBreak.ReplaceAllString(name, "$1 $2")) }

// credentialsInQuery is like credentialsIn, for a parameter of a URL. Some APIs have other names for their keys there.
func credentialsInQuery(name, value string) []string {
	if slices.Contains([]string{"app_id", "appid", "code"}, strings.ToLower(name)) {
		return []string{value}
	}
	return credentialsIn(name, value)
}

// looksGenerated reports whether a text contains a long random word, or a URL with a password.
func looksGenerated(text string) bool {
	return urlPassword.MatchString(text) || slices.ContainsFunc(longWord.FindAllString(text, -1), randomPart.MatchString)
}
