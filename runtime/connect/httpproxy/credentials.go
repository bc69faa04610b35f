package httpproxy

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

const authorization = "Authorization"

// Login adds the credentials of a connection of type http to requests.
type Login struct {
	to     *connect.Target
	query  url.Values
	tokens *tokens // nil unless the server fetches tokens
	hidden *redact.Redactor
}

// NewHTTPLogin implements NewLogin.
func NewHTTPLogin(to *connect.Target, issuers Issuers) (l *Login, err error) {
	l = &Login{to: to, hidden: redactor(to)}
	if l.query, err = parameters(to, "query"); err != nil {
		return nil, err
	}
	l.tokens, err = newTokens(to, issuers)
	return l, err
}

// parameters returns an extra setting that is an object with texts.
func parameters(to *connect.Target, setting string) (url.Values, error) {
	var texts map[string]string
	if raw := to.Extra[setting]; raw != nil && json.Unmarshal(raw, &texts) != nil {
		return nil, &connect.Error{Kind: connect.Denied, Message: "the extra setting " + setting + " must be an object with texts"}
	}
	values := url.Values{}
	for name, text := range texts { // order: Encode sorts them
		values.Set(name, text)
	}
	return values, nil
}

// Authorize adds the headers and the credentials of the connection to a request. They replace those of
// the guest, unless they are defaults. It returns a filter for the credentials, in case the system returns them.
func (l *Login) Authorize(r *http.Request) (*redact.Redactor, error) {
	to, h := l.to, r.Header
	own := overriding(to, h)
	for name := range h { // order: each header is checked alone
		if IsTwin(to, name) {
			delete(h, name)
		}
	}
	for name, value := range to.Headers { // order: each header is set alone
		h.Set(name, value)
	}
	maps.Copy(h, own)
	r.URL.RawQuery = withParameters(r.URL.RawQuery, l.query)
	switch scheme, _, _ := strings.Cut(h.Get(authorization), " "); {
	case l.tokens != nil:
		t, err := l.tokens.get(r.Context())
		if err != nil {
			return l.hidden, err
		}
		t.SetAuthHeader(r)
		return t.hidden, nil
	case to.Token != "":
		h.Set(authorization, "Bearer "+to.Token)
	case basic(to) != "" && !strings.EqualFold(scheme, "Bearer"): // otherwise, the task has used the login to get a token
		h.Set(authorization, "Basic "+basic(to))
	}
	return l.hidden, nil
}

// overriding returns the headers of a request that win over the connection's. There are none unless the extra setting
// default_headers says that the connection's headers are only defaults, as they are in Airflow.
func overriding(to *connect.Target, h http.Header) http.Header {
	if string(to.Extra["default_headers"]) != "true" {
		return nil
	}
	own := http.Header{}
	for name := range to.Headers { // order: each header is copied alone
		name = http.CanonicalHeaderKey(name)
		isOfClient := name == "Accept" && h.Get(name) == "*/*" // HTTP clients send this if the task has set nothing
		if h[name] != nil && !isOfClient {
			own[name] = h[name]
		}
	}
	return own
}

// Observe notices whether the system has refused a token before it has expired.
func (l *Login) Observe(resp *http.Response) {
	if l.tokens != nil && resp.StatusCode == http.StatusUnauthorized {
		l.tokens.refused()
	}
}

// withParameters adds parameters to a query. It removes those with the same names, and changes no others.
func withParameters(query string, own url.Values) string {
	if len(own) == 0 {
		return query
	}
	pairs := slices.DeleteFunc(strings.Split(query, "&"), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		name, _ = url.QueryUnescape(name) // a wrong name is none of the connection
		return pair == "" || own.Has(name)
	})
	return strings.Join(append(pairs, own.Encode()), "&")
}

// IsTwin reports whether a header name with "_" matches a header of the connection with
// "-". Many servers treat both as the same header.
func IsTwin(to *connect.Target, name string) bool {
	twin := strings.ReplaceAll(name, "_", "-")
	return twin != name && isSet(to, twin)
}

// isSet reports whether the connection sets a header, or could set it.
func isSet(to *connect.Target, name string) bool {
	for own := range to.Headers { // order: any match counts
		if strings.EqualFold(strings.ReplaceAll(own, "_", "-"), name) {
			return true
		}
	}
	return strings.EqualFold(name, authorization)
}

func basic(to *connect.Target) string {
	if to.Login == "" && to.Password == "" {
		return ""
	}
	return base64.StdEncoding.EncodeToString([]byte(to.Login + ":" + to.Password))
}

// redactor returns a filter for the credentials of a connection, and for further ones.
func redactor(to *connect.Target, more ...string) *redact.Redactor {
	return redact.New(slices.Concat([]string{to.Password, to.Token, basic(to)}, to.Hide, more)...)
}
