package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// forwardedParameters returns the parameters of a driver's login that the server receives. The error is for
// the driver.
func forwardedParameters(to *connect.Target, asked map[string]string) (map[string]string, error) {
	if err := checkDatabase(to, asked["database"], asked["user"]); err != nil {
		return nil, err
	}
	all := map[string]string{}
	for name, value := range asked {
		switch {
		case name == "user", name == "database", strings.HasPrefix(name, extensionPrefix):
		case name == "replication":
			if !slices.Contains([]string{"false", "off", "no", "0"}, value) {
				return nil, &refusal{"0A000", "tasks cannot use the replication protocol"}
			}
		default:
			all[name] = value
		}
	}
	return all, nil
}

// loginParameters returns the parameters of the connection and of the driver, which take precedence. They
// are part of the login, so that RESET and DISCARD ALL return to them.
func loginParameters(to *connect.Target) (map[string]string, error) {
	all := map[string]string{}
	for _, name := range []string{"application_name", "client_encoding", "options"} { // those that libpq sends
		value, err := to.Text(name)
		if err != nil {
			return nil, err
		}
		if value != "" {
			all[name] = value
		}
	}
	for name, value := range to.Parameters {
		if name == "options" && all[name] != "" {
			value = all[name] + " " + value
		}
		all[name] = value
	}
	if _, ok := all["application_name"]; !ok && !strings.Contains(all["options"], "application_name") {
		all["application_name"] = "windrow"
	}
	return all, nil
}

// checkDatabase accepts the database of the connection. Drivers that are given none send
// the user's name, and some require one, so the connection's name is fine too.
func checkDatabase(to *connect.Target, database, user string) error {
	own := cmp.Or(to.Schema, to.Login) // like PostgreSQL
	if slices.Contains([]string{"", own, user, to.Name}, database) {
		return nil
	}
	return &refusal{"3D000", fmt.Sprintf("database %q does not exist in this connection: use %q, or none", database, own)}
}
