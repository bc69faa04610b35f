package connect

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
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

// Choose returns the connection that a driver's login means, if the task has several for the address.
// The database decides, and then the user. Drivers send the user's name if they have no database.
func (t *Target) Choose(database, user string) (*Target, error) {
	if len(t.Others) == 0 {
		return t, nil
	}
	all := append([]*Target{t}, t.Others...)
	found := keep(all, func(c *Target) bool { return database != "" && (c.Schema == database || c.Name == database) })
	if len(found) == 0 { // a connection without a database is for any
		found = keep(all, func(c *Target) bool { return c.Schema == "" || database == "" || database == user })
	}
	if len(found) > 1 {
		found = keep(found, func(c *Target) bool { return c.Login == user })
	}
	if len(found) == 1 {
		return found[0], nil
	}
	var names []string
	for _, c := range all {
		names = append(names, c.Name)
	}
	return nil, &Error{Denied, fmt.Sprintf("database %.100q and user %.100q do not choose one of the connections %s: use the name of one as the host",
		database, user, strings.Join(names, ", "))}
}

func keep(list []*Target, matches func(*Target) bool) []*Target {
	return slices.DeleteFunc(slices.Clone(list), func(c *Target) bool { return !matches(c) })
}
