package settings

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
)

// parameterLists names the members of extra that contain parameters of requests. They are always secret.
var parameterLists = []string{"query", "token_params"}

// checkHTTPLogin checks the members of extra with which a server logs in to an HTTP API.
func (h *Handlers) checkHTTPLogin(c *command.Connection, extra map[string]json.RawMessage) error {
	for _, name := range parameterLists {
		var texts map[string]string
		if raw := extra[name]; raw != nil && string(raw) != mask && json.Unmarshal(raw, &texts) != nil {
			return endpoint.FieldError("extra."+name, `must be an object with texts, such as {"api_key": "${secrets.key}"}`)
		}
	}
	if extra["token_url"] == nil {
		return nil
	}
	var address string
	switch {
	case json.Unmarshal(c.Extra["token_url"], &address) != nil:
		return endpoint.FieldError("extra.token_url", "must be a URL without a secret: use login, password and extra.token_params")
	case c.Login == "":
		return endpoint.FieldError("login", "required with extra.token_url: set the client id as login, and the client secret as password")
	}
	return h.CheckReachable("extra.token_url", address)
}
