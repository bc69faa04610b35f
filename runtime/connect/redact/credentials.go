package redact

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// credentials collects the passwords and keys inside a JSON value, a URL or a connection string. Programs take such a secret apart, and log its parts.
type credentials []string

// maxNesting limits how often a string is decoded again. A connection has its extra settings as a string, and a key file in them.
const maxNesting = 4

// setting matches NAME=VALUE in the connection strings of libpq, ODBC, JDBC and Azure, and in .env and INI files. One of the
// later groups is the value without its quotes.
var setting = regexp.MustCompile(`([\w.-]+)[ \t]*=[ \t]*(?:'([^'\n]{0,256})'|"([^"\n]{0,256})"|\{([^}\n]{0,256})\}|([^;\s]+))`)

// decodeJSON keeps numbers as they are written, because a password can be one.
func decodeJSON(text []byte) (value any, err error) {
	if !json.Valid(text) {
		return nil, errors.New("the value is not valid JSON")
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err = d.Decode(&value)
	return value, err
}

// addParts adds the credentials in a text.
func (c *credentials) addParts(text string, nesting int) {
	if nesting == maxNesting {
		return
	}
	if decoded, err := decodeJSON([]byte(text)); err == nil {
		c.addValue(decoded, false, nesting+1)
		return
	}
	for _, m := range setting.FindAllStringSubmatch(text, maxValues) {
		c.addValue(strings.Join(m[2:], ""), isSensitive(m[1]), nesting+1)
	}
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme == "" {
		return
	}
	password, _ := u.User.Password()
	c.addValue(password, true, nesting+1)
	for name, values := range u.Query() {
		for _, value := range values {
			c.addValue(value, isSensitive(name), nesting+1)
		}
	}
}

// addValue adds the credentials in decoded JSON. sensitive says whether the value itself is one.
func (c *credentials) addValue(value any, sensitive bool, nesting int) {
	switch value := value.(type) {
	case json.Number:
		c.addValue(string(value), sensitive, maxNesting)
	case string:
		if len(value) < least {
			return
		}
		if sensitive && value != "airflow" { // this default password is also in each traceback, so Airflow shows it, too
			*c = append(*c, value)
		}
		c.addParts(value, nesting)
	case []any:
		for _, item := range value {
			c.addValue(item, sensitive, nesting)
		}
	case map[string]any:
		for name, member := range value {
			c.addValue(member, isSensitive(name), nesting)
		}
	}
}

// sensitiveWords covers the names whose values Airflow masks.
var sensitiveWords = strings.Fields(`accesskey apikey authheader authorization bearer certificate connectionstring credential dsn keyfiledict
	keytab kubeconfig oauth passphrase passwd password privatekey proxies proxy secret serviceaccount servicekey thumbprint token webhookurl`)

// sensitiveEndings are too short to count elsewhere in a name.
var sensitiveEndings = []string{"key", "pass", "pwd"}

var separators = strings.NewReplacer("_", "", "-", "", ".", "", " ", "")

// isSensitive reports whether a name is that of a credential.
func isSensitive(name string) bool {
	name = separators.Replace(strings.ToLower(name))
	return slices.ContainsFunc(sensitiveEndings, func(ending string) bool { return strings.HasSuffix(name, ending) }) ||
		slices.ContainsFunc(sensitiveWords, func(word string) bool { return strings.Contains(name, word) })
}

// nestedForms returns a credential as it appears in JSON that is itself part of a URL or a string, as the extra settings of a
// connection are. It returns nothing if JSON does not change the credential.
func nestedForms(value string) []string {
	inner := pythonJSON(value)
	if inner == value {
		return nil
	}
	return []string{url.QueryEscape(inner), pythonJSON(inner), strings.ReplaceAll(inner, `\`, `\\`)}
}

// pythonJSON returns a text as Python's json.dumps writes it, without the quotes.
func pythonJSON(text string) string {
	var quoted strings.Builder
	e := json.NewEncoder(&quoted)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // strings always encode
	return asASCII(strings.TrimSuffix(quoted.String()[1:], "\"\n"))
}
