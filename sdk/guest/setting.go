package guest

import (
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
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

// Presign returns a URL of S3 with which somebody without a key can send one request until it expires.
// The address has the host of a connection of type aws, such as http://lake/BUCKET/KEY.
func (c *Context) Presign(method, address string, expires time.Duration) (string, error) {
	arg, err := encode(map[string]any{"method": method, "url": address, "expires": int64(expires.Seconds())})
	if err != nil {
		return "", err
	}
	raw, err := c.host.Call(OpPresign, arg)
	if err != nil {
		return "", err
	}
	var answer struct {
		URL          string `json:"url"`
		NoConnection string `json:"no_connection"`
	}
	if err = json.Unmarshal(raw, &answer); err == nil && answer.URL == "" {
		err = &HostError{Code: abi.CodeRefused, Message: answer.NoConnection}
	}
	return answer.URL, err
}
