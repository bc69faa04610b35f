package settings

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ReadConnection decodes the document of a connection. It is empty for a nil document.
func ReadConnection(d *command.Document) (command.Connection, error) {
	var body command.Connection
	if d == nil {
		return body, nil
	}
	if err := json.Unmarshal(d.Body, &body); err != nil {
		return body, fmt.Errorf("read connection %s: %w", d.Name, err)
	}
	return body, nil
}

// connectionOf converts a connection to the form that clients see. Secrets are
// masked.
func connectionOf(d *command.Document) (wire.Connection, error) {
	b, err := ReadConnection(d)
	if err != nil {
		return wire.Connection{}, err
	}
	w := wire.Connection{Name: d.Name, Type: b.Type, Description: b.Description, BaseURL: b.BaseURL, Host: b.Host, Port: b.Port, Schema: b.Schema,
		Login: b.Login, Extra: b.Extra, Modules: b.Modules, Version: d.Version, UpdatedAt: endpoint.TimeAt(d.CreatedAt)}
	if b.Password {
		w.Password = wire.Masked
	}
	if b.Token {
		w.Token = wire.Masked
	}
	for _, name := range b.Headers {
		if w.Headers == nil {
			w.Headers = map[string]string{}
		}
		w.Headers[name] = wire.Masked
	}
	for _, name := range b.Hidden {
		if w.Extra == nil {
			w.Extra = map[string]json.RawMessage{}
		}
		w.Extra[name] = json.RawMessage(mask)
	}
	return w, nil
}

// putConnection creates (201) or changes (200) a connection.
func (h *Handlers) putConnection(req *endpoint.Request) error {
	var ask wire.ConnectionSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if err := ask.ReadURI(); err != nil {
		return err
	}
	body, err := checkConnection(&ask)
	if err != nil {
		return err
	}
	if err := h.checkSystem(body, ask.Extra); err != nil {
		return err
	}
	put := &command.PutDocument{Kind: command.KindConnection, Namespace: req.Namespace, Name: req.Name}
	status, err := req.Replace(put, func(d *command.Document) ([]byte, error) {
		old, err := ReadConnection(d)
		if err != nil {
			return nil, err
		}
		if err := h.sealConnection(req.Namespace, req.Name, &ask, &old, body); err != nil {
			return nil, err
		}
		raw, err := json.Marshal(body)
		if len(raw) > MaxSize {
			return nil, endpoint.FieldError("", fmt.Sprintf("the connection is too large: the limit is %d KiB", MaxSize>>10))
		}
		return raw, err
	})
	if err != nil {
		return err
	}
	return h.connections().send(req, status)
}

// testConnection connects to the system of a connection.
func (h *Handlers) testConnection(req *endpoint.Request) error {
	if _, ok := h.backend.Document(command.KindConnection, req.Namespace, req.Name, 0); !ok {
		return h.connections().missing(req)
	}
	queueName, err := req.QueueName()
	if err != nil {
		return err
	}
	req.TakeLong()
	result, err := h.backend.TestConnection(req.Context, req.Namespace, req.Name, queueName)
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, &result)
}

// sealConnection encrypts the secrets of a connection. Secrets that the request
// leaves out keep their old values. They remain valid only for the same target.
// Otherwise somebody could change the address and receive the secrets.
func (h *Handlers) sealConnection(namespace, name string, ask *wire.ConnectionSettings, old, body *command.Connection) error {
	var had command.ConnectionSecrets
	if old.Sealed != "" && keeps(ask, old) {
		if why := movedFrom(old, body); why != "" {
			return endpoint.FieldError("", why+": send the password, token, headers and hidden extra settings again, or remove them")
		}
		raw, err := h.backend.Unseal(old.Sealed, command.KindConnection, namespace, name, old.Target())
		if err != nil {
			return err
		}
		if err := json.Unmarshal(raw, &had); err != nil {
			return fmt.Errorf("read the secrets of connection %s: %w", name, err)
		}
	}
	if err := checkMasks(ask, &had); err != nil {
		return err
	}
	now, err := mergeSecrets(ask, &had)
	if err != nil {
		return err
	}
	body.Extra, now.Extra = splitExtra(ask, &had)
	if err := authorization(body, now); err != nil {
		return err
	}
	if err := h.secretsExist(namespace, now); err != nil {
		return err
	}
	body.Password, body.Token, body.Sealed = now.Password != "", now.Token != "", ""
	body.Headers, body.Hidden = SortedNames(now.Headers), SortedNames(now.Extra)
	if !body.Password && !body.Token && len(body.Headers)+len(body.Hidden) == 0 {
		return nil
	}
	raw, err := json.Marshal(now) //nolint:gosec // to be sealed
	if err != nil {
		return err
	}
	body.Sealed, err = h.backend.Seal(raw, command.KindConnection, namespace, name, body.Target())
	return err
}

// movedFrom returns why the secrets of a connection are not valid for its new settings, if
// they are not.
func movedFrom(old, body *command.Connection) string {
	was := *old
	if known, ok := wire.FindConnectionType(old.Type); ok {
		was.Type = known.Name // connections could have an alias as their type
	}
	switch {
	case was.Target() != body.Target():
		return "the address has changed, and secrets are never sent to a new address"
	case !bytes.Equal(body.Extra["token_url"], was.Extra["token_url"]):
		return "token_url has changed, and secrets are never sent to a new address"
	case weakensTLS(&was, body):
		return "the new TLS settings could send the secrets to another system"
	}
	return ""
}

// keeps reports whether a change leaves some of the old secrets unchanged.
func keeps(ask *wire.ConnectionSettings, old *command.Connection) bool {
	keepsPassword := old.Password && (ask.Password == nil || *ask.Password == wire.Masked)
	keepsToken := old.Token && (ask.Token == nil || *ask.Token == wire.Masked)
	keepsHeaders := len(old.Headers) > 0 && ask.Headers == nil
	if keepsPassword || keepsToken || keepsHeaders {
		return true
	}
	for _, v := range ask.Headers {
		if v == wire.Masked {
			return true
		}
	}
	for _, v := range ask.Extra {
		if string(v) == mask {
			return true
		}
	}
	return false
}

// CheckSecrets checks that the secrets exist that a text names.
func (h *Handlers) CheckSecrets(namespace, field, text string) error {
	for _, name := range command.SecretsNamed(text) {
		if _, ok := h.backend.Document(command.KindSecret, namespace, name, 0); !ok {
			return endpoint.FieldError(field,
				fmt.Sprintf("secret %q does not exist in namespace %q: create it with PUT /v1/secrets/%s", endpoint.Clip(name), namespace, endpoint.Clip(name)))
		}
	}
	return nil
}

// secretsExist returns an error if the secrets of a connection refer to a
// secret that does not exist.
func (h *Handlers) secretsExist(namespace string, now *command.ConnectionSecrets) error {
	check := func(field, text string) error { return h.CheckSecrets(namespace, field, text) }
	if err := check("password", now.Password); err != nil {
		return err
	}
	if err := check("token", now.Token); err != nil {
		return err
	}
	for _, h := range SortedNames(now.Headers) {
		if err := check("headers."+h, now.Headers[h]); err != nil {
			return err
		}
	}
	return nil
}

// CheckReachable checks a URL that a server will call.
func (h *Handlers) CheckReachable(field, text string) error {
	return checkURL(h.backend.Reachable, field, text)
}

func checkURL(reachable func(*url.URL) error, field, text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return endpoint.FieldError(field, "not a valid URL")
	}
	if err := reachable(u); err != nil {
		return endpoint.FieldError(field, err.Error())
	}
	return nil
}
