package guest

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Secrets allows a task to read secrets of its namespace with [Context.Secret]. Each secret must
// also list the task's module.
func Secrets(names ...string) Option { return prefixed("secret:", names) }

// Network allows a task to reach hosts of the public internet with [Context.DialContext]: "public"
// for all, names, and patterns such as *.example.com. Its namespace must allow them, too.
func Network(hosts ...string) Option { return prefixed(wire.NetworkCapability, hosts) }

// prefixed returns the capabilities of one kind.
func prefixed(kind string, names []string) Option {
	all := make([]string, len(names))
	for i, name := range names {
		all[i] = kind + name
	}
	return Capabilities(all...)
}

// Secret returns the value of a secret that the task declares with [Secrets]. The node masks it in
// the log, and refuses results that contain it.
func (c *Context) Secret(name string) (string, error) {
	value, err := c.host.Call(OpSecret, []byte(name))
	return string(value), err
}

// Variable decodes a variable of the task's namespace into value, and reports whether it exists.
func (c *Context) Variable(name string, value any) (found bool, err error) {
	raw, err := c.host.Call(OpVariable, []byte(name))
	if err != nil || len(raw) == 0 {
		return false, err
	}
	return true, json.Unmarshal(raw, value)
}
