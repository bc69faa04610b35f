package secret

import (
	"cmp"
	"encoding/json"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
