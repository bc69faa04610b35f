package connect

import (
	"fmt"
	"slices"
	"strings"
)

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
