package connect

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Dial connects to the system of a connection, without TLS. The guard checks the address
// after the name was resolved.
func Dial(ctx context.Context, guard *egress.Guard, to *Target, defaultPort int) (net.Conn, error) {
	port := cmp.Or(to.Port, defaultPort)
	return guard.DialContext(ctx, "tcp", net.JoinHostPort(to.Host, strconv.Itoa(port)))
}

// Text returns a text of the connection's extra settings, or "" if it is not set.
func (t *Target) Text(setting string) (string, error) {
	raw := t.Extra[setting]
	if raw == nil {
		return "", nil
	}
	var text *string
	if err := json.Unmarshal(raw, &text); err != nil {
		return "", &Error{Denied, "the extra setting " + setting + " must be a text"}
	}
	if text == nil {
		return "", nil
	}
	return *text, nil
}

// List returns the words of an extra setting, which is a list or a text with commas or spaces.
func (t *Target) List(setting string) ([]string, error) {
	var list []string
	if json.Unmarshal(t.Extra[setting], &list) == nil {
		return list, nil
	}
	text, err := t.Text(setting)
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }), err
}
