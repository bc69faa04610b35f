package secret

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxSearched limits the connections that are searched for an address.
const maxSearched = 200

// ForStream returns the connection for a stream that a task opens. The guest asks for
// the name of a connection (the port does not matter then), or for a host and a port. The
// task must name the connection or its host, and the connection must list the task's module,
// or none. The error is ErrPublic if the task needs no connection.
func (s *Store) ForStream(task *queue.Spec, host string, port int) (*Target, error) {
	g, err := s.grants(task)
	if err != nil {
		return nil, err
	}
	wanted := newAddress(host, port)
	if name, ok := g.find(host); ok {
		if _, err := s.read(task.Namespace, name); err == nil || task.Module == queue.Builtin {
			return s.openNamed(task, g, name)
		}
		if !g.all {
			return s.openHost(task, wanted)
		}
		for _, d := range s.Documents.Documents(command.KindConnection, task.Namespace, "", maxSearched) {
			if strings.EqualFold(d.Name, host) {
				return s.openNamed(task, g, d.Name)
			}
		}
	}
	found := s.matching(task, g, wanted)
	switch {
	case len(found) == 0 && g.all:
		return s.openHost(task, wanted)
	case len(found) == 0:
		return nil, s.withoutConnection(task, wanted, func() error { return s.noneFor(task, g, host, wanted) })
	case len(found) == 1:
		return s.openNamed(task, g, found[0])
	case wanted.isAWS():
		return nil, fmt.Errorf("connections %s lead to AWS: choose one with endpoint_url=%q", strings.Join(found, " and "), "http://"+found[0])
	}
	if t, err := openDatabases(found, func(name string) (*Target, error) { return s.openNamed(task, g, name) }); t != nil || err != nil {
		return t, err
	}
	return nil, fmt.Errorf("the task names several connections for %s (%s): choose one by using its name as the host, such as %q",
		wanted, strings.Join(found, ", "), found[0])
}

// HasConnection reports whether a task has a connection to any port of a host.
func (s *Store) HasConnection(task *queue.Spec, host string) bool {
	g, err := s.grants(task)
	if err != nil {
		return false
	}
	host = newAddress(host, 0).host
	_, namesHost := g.find(host)
	for _, d := range s.Documents.Documents(command.KindConnection, task.Namespace, "", maxSearched) {
		c, err := s.read(task.Namespace, d.Name)
		_, namesConnection := g.find(d.Name)
		if err == nil && (namesHost || namesConnection) && hostOf(c) == host && allows(c, task.Module) {
			return true
		}
	}
	return false
}

// matching returns the names of the connections that a task names for an address.
func (s *Store) matching(task *queue.Spec, g *grants, wanted address) (names []string) {
	var endpoints []string // connections of type aws that lead to another system
	for _, name := range slices.Concat(g.any, g.http) {
		c, err := s.read(task.Namespace, name)
		if err != nil || slices.Contains(names, name) {
			continue
		}
		// Clients put the name of a bucket before that of the connection.
		bucket := c.Type == wire.ConnectionAWS && strings.HasSuffix(wanted.host, "."+strings.ToLower(name))
		switch {
		case !wanted.isOf(c) && !bucket:
		case wanted.isAWS() && c.Extra["endpoint_url"] != nil:
			endpoints = append(endpoints, name)
		default:
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return endpoints
	}
	return names
}

// openHost returns the connection for an address whose host the task names.
func (s *Store) openHost(task *queue.Spec, wanted address) (*Target, error) {
	found := s.usable(task, wanted)
	switch len(found) {
	case 0:
		return nil, s.withoutConnection(task, wanted, func() error {
			return fmt.Errorf("no connection for %s that module %s can use: create one (windrow connection set NAME URL)", wanted, task.Module)
		})
	case 1:
		return s.open(task, found[0])
	}
	if t, err := openDatabases(found, func(name string) (*Target, error) { return s.open(task, name) }); t != nil || err != nil {
		return t, err
	}
	return nil, fmt.Errorf("there are several connections for %s (%s): choose one by using its name as the host", wanted, strings.Join(found, ", "))
}

// openDatabases returns the first of several connections to one server, with the others. It returns nil
// unless all of them can be used, and a driver says which one it means. The only error is that of a missing key.
func openDatabases(names []string, open func(name string) (*Target, error)) (*Target, error) {
	var all []*Target
	for _, name := range names {
		t, err := open(name)
		if errors.Is(err, keyring.ErrUnknownKey) {
			return nil, err
		}
		if err != nil || len(all) > 0 && !canChoose(all[0], t) {
			return nil, nil //nolint:nilerr // the caller reports that the address is ambiguous
		}
		all = append(all, t)
	}
	first := *all[0]
	first.Others = all[1:]
	return &first, nil
}

// canChoose reports whether a driver chooses between two connections. With Redis, it selects the
// database after the login, so the login cannot differ.
func canChoose(a, b *Target) bool {
	if a.Type == wire.ConnectionRedis {
		return b.Type == a.Type && a.Login == b.Login && a.Password == b.Password
	}
	return b.Type == a.Type && wire.ConnectionTypeOf(a.Type).LoginSelectsDatabase
}

// openNamed returns a connection that the task names.
func (s *Store) openNamed(task *queue.Spec, g *grants, name string) (*Target, error) {
	t, err := s.open(task, name)
	if err == nil && !g.names(name) && t.Type != wire.ConnectionHTTP {
		return nil, fmt.Errorf("the module has the capability http:%s, but connection %s has type %s: "+
			"build the module again with the current SDK, which writes connection:%s", name, name, t.Type, name)
	}
	return t, err
}

// usable returns the names of the connections for an address that a task could name.
func (s *Store) usable(task *queue.Spec, wanted address) (names []string) {
	for _, d := range s.Documents.Documents(command.KindConnection, task.Namespace, "", maxSearched) {
		var c command.Connection
		if json.Unmarshal(d.Body, &c) == nil && wanted.isOf(&c) && allows(&c, task.Module) {
			names = append(names, d.Name)
		}
	}
	return names
}

// noneFor explains why a task cannot connect to an address, and what to do.
func (s *Store) noneFor(task *queue.Spec, g *grants, host string, wanted address) error {
	if _, err := s.read(task.Namespace, host); err == nil {
		return notNamed(host)
	}
	if usable := s.usable(task, wanted); len(usable) > 0 {
		return fmt.Errorf(`the task names no connection for %s: add connections=["%s"] to it`, wanted, strings.Join(usable, `"] or connections=["`))
	}
	var missing error
	for _, name := range slices.Concat(g.any, g.http) {
		c, err := s.read(task.Namespace, name)
		switch {
		case err != nil:
			missing = err
		case hostOf(c) == wanted.host:
			return fmt.Errorf("connection %s is for another port of %s, not for %d: use its port, or change the connection", name, wanted.host, wanted.port)
		}
	}
	if missing != nil {
		return fmt.Errorf("no connection for %s. It can be the one that the task names: %w", wanted, missing)
	}
	return fmt.Errorf("no connection for %s: create one (windrow connection set NAME URL), and add connections=[\"NAME\"] to the task", wanted)
}
