package wire

import (
	"cmp"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ReadURI fills the fields that are empty from the field URI, and then clears it. It reads
// the URLs of drivers, such as postgresql://user:password@db.example.com/shop?sslmode=require,
// of SQLAlchemy and of Airflow. Errors do not contain the URL, because it can contain
// a password.
func (s *ConnectionSettings) ReadURI() error {
	if s.URI == "" {
		return nil
	}
	from, why := parseConnectionURI(s.URI)
	if why != "" {
		return &FieldError{Field: "uri", Reason: why}
	}
	s.URI = ""
	s.Type = cmp.Or(s.Type, from.Type)
	s.BaseURL = cmp.Or(s.BaseURL, from.BaseURL)
	s.Host = cmp.Or(s.Host, from.Host)
	s.Schema = cmp.Or(s.Schema, from.Schema)
	s.Login = cmp.Or(s.Login, from.Login)
	s.Port = cmp.Or(s.Port, from.Port)
	s.Password = cmp.Or(s.Password, from.Password)
	for name, value := range from.Extra {
		s.setExtra(name, value)
	}
	return nil
}

// airflowExtra is the parameter that contains a whole JSON object in Airflow's URLs.
const airflowExtra = "__extra__"

const badURI = "not a valid URL: " +
	"use TYPE://LOGIN:PASSWORD@HOST:PORT/DATABASE, and encode special characters in it as %XX (# is %23, / is %2F, ? is %3F, @ is %40)"

var (
	schemePattern  = regexp.MustCompile(`^[a-z][a-z0-9_-]*(\+[a-z0-9_-]+)?$`)
	literalPattern = regexp.MustCompile(`^(true|false|-?[0-9]+(\.[0-9]+)?)$`)
)

// parseConnectionURI returns the parts of a URL, or what is wrong with it.
func parseConnectionURI(text string) (s ConnectionSettings, why string) {
	scheme, rest, ok := strings.Cut(text, "://")
	scheme = strings.ToLower(scheme)
	if !ok || !schemePattern.MatchString(scheme) {
		return s, badURI
	}
	scheme, _, _ = strings.Cut(scheme, "+") // SQLAlchemy adds the driver: postgresql+psycopg2
	rest, query, _ := strings.Cut(rest, "?")
	// Airflow writes http://https://example.com for a host that contains a scheme.
	within, after, double := strings.Cut(rest, "://")
	if double {
		rest = after
	}
	authority, path, _ := strings.Cut(rest, "/")
	if strings.Contains(text, "#") || !s.readAuthority(authority) || !s.readExtra(query) {
		return s, badURI
	}
	s.Schema, ok = decodeURIPart(strings.TrimSuffix(path, "/"))
	if !ok {
		return s, badURI
	}
	s.Type = strings.ReplaceAll(scheme, "-", "_") // Airflow writes google-cloud-platform
	if known, ok := FindConnectionType(scheme); ok {
		s.Type = known.Name
	}
	for _, t := range connectionTypes {
		if slices.Contains(t.TLSSchemes, scheme) {
			s.Type = t.Name
			s.setExtra("tls", json.RawMessage(`"verify"`))
		}
	}
	switch {
	case double:
		s.Host = within + "://" + s.Host
	case s.Type == ConnectionHTTP && s.Schema != "http" && s.Schema != "https": // a usual URL; otherwise Airflow's form, with the scheme as path
		_, address, _ := cutLast(authority, "@")
		s.BaseURL = strings.TrimSuffix(scheme+"://"+address+"/"+path, "/")
		s.Host, s.Port, s.Schema = "", 0, ""
	case scheme == "smtps" && s.Port == 0:
		s.Port = 465
	}
	return s, ""
}

// readAuthority reads LOGIN:PASSWORD@HOST:PORT.
func (s *ConnectionSettings) readAuthority(text string) bool {
	user, address, found := cutLast(text, "@")
	if found {
		login, password, hasPassword := strings.Cut(user, ":")
		var ok1, ok2 bool
		s.Login, ok1 = decodeURIPart(login)
		password, ok2 = decodeURIPart(password)
		if !ok1 || !ok2 {
			return false
		}
		if hasPassword {
			s.Password = &password
		}
	}
	host, port := address, ""
	if i := strings.LastIndexByte(address, ':'); i >= 0 && !strings.HasSuffix(address, "]") {
		host, port = address[:i], address[i+1:]
	}
	if port != "" {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			return false
		}
		s.Port = uint32(n)
	}
	var ok bool
	s.Host, ok = decodeURIPart(strings.Trim(host, "[]"))
	return ok
}

// readExtra reads the parameters of a URL. Numbers, true and false get their JSON type.
func (s *ConnectionSettings) readExtra(query string) bool {
	all, err := url.ParseQuery(query)
	if err != nil {
		return false
	}
	if raw := all.Get(airflowExtra); raw != "" {
		return json.Unmarshal([]byte(raw), &s.Extra) == nil
	}
	for name, values := range all {
		value := json.RawMessage(values[0])
		if !literalPattern.MatchString(values[0]) || !json.Valid(value) {
			value, _ = json.Marshal(values[0]) // a string can always be encoded
		}
		s.setExtra(name, value)
	}
	return true
}

func (s *ConnectionSettings) setExtra(name string, value json.RawMessage) {
	if s.Extra == nil {
		s.Extra = map[string]json.RawMessage{}
	}
	if _, ok := s.Extra[name]; !ok {
		s.Extra[name] = value
	}
}

// cutLast cuts a text at the last separator. Without one, the text is after it.
func cutLast(text, separator string) (before, after string, found bool) {
	i := strings.LastIndex(text, separator)
	if i < 0 {
		return "", text, false
	}
	return text[:i], text[i+len(separator):], true
}

// decodeURIPart decodes %XX. A plus sign remains, as in passwords.
func decodeURIPart(text string) (string, bool) {
	plain, err := url.PathUnescape(text)
	return plain, err == nil
}
