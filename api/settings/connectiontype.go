package settings

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxPoolSize limits the kept connections of one server to a system.
const maxPoolSize = 1000

// hostPattern matches host names, also those with underscores that containers have.
var hostPattern = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_.])?$`)

// checkSystem checks the address and the known members of extra of a connection that
// tasks can use. extra also has the secret members. Connections of other types are only
// stored.
func (h *Handlers) checkSystem(c *command.Connection, extra map[string]json.RawMessage) error {
	t, ok := wire.FindConnectionType(c.Type)
	if !ok {
		return nil
	}
	var err error
	switch t.Name {
	case wire.ConnectionHTTP:
		err = checkURL(h.backend.ReachableByTasks, "base_url", c.BaseURL)
	case wire.ConnectionAWS:
		err = h.checkEndpoint(extra)
	default:
		err = h.checkHost(c, &t)
	}
	if err != nil {
		return err
	}
	if err := checkTLS(c, extra); err != nil {
		return err
	}
	if t.Name == wire.ConnectionHTTP {
		if err := h.checkHTTPLogin(c, extra); err != nil {
			return err
		}
	}
	if err := checkExactlyOnce(t.Name, extra); err != nil {
		return err
	}
	return checkPoolSize(extra)
}

// checkHost checks the host and the port of a connection.
func (h *Handlers) checkHost(c *command.Connection, t *wire.ConnectionType) error {
	host := strings.Trim(c.Host, "[]")
	address := net.ParseIP(host) != nil
	switch {
	case host == "":
		return endpoint.FieldError("host", fmt.Sprintf(`required: set the host name of the system, such as {"type": %q, "host": "%s.example.com"}`, t.Name, t.Name))
	case strings.Contains(host, "://"):
		return endpoint.FieldError("host", `must be only a host name: to create a connection from a URL, use the field "uri"`)
	case strings.HasPrefix(host, "/"):
		return endpoint.FieldError("host", "Unix sockets are not supported: use a host name or an IP address")
	case strings.Contains(host, ","):
		return endpoint.FieldError("host", "must be one host name: create a connection for each server, or use the name of a load balancer")
	case !address && !hostPattern.MatchString(host):
		return endpoint.FieldError("host", "not a valid host name or IP address")
	case c.Port == 0 && len(t.Ports) == 0:
		return endpoint.FieldError("port", "required for connections of type "+t.Name)
	}
	c.Host = host
	return checkURL(h.backend.ReachableByTasks, "host", "https://"+net.JoinHostPort(host, strconv.Itoa(int(max(c.Port, 1)))))
}

// checkEndpoint checks the endpoint of a connection to AWS, or to a system with the same API.
func (h *Handlers) checkEndpoint(extra map[string]json.RawMessage) error {
	raw, ok := extra["endpoint_url"]
	if !ok {
		return nil
	}
	const field = "extra.endpoint_url"
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return endpoint.FieldError(field, "must be a URL, such as https://minio.example.com:9000")
	}
	u, err := url.Parse(text)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" || strings.ContainsAny(text, "?#@") {
		return endpoint.FieldError(field, "must be a URL without a path and a password, such as https://minio.example.com:9000")
	}
	return checkURL(h.backend.ReachableByTasks, field, text)
}

func checkExactlyOnce(kind string, extra map[string]json.RawMessage) error {
	for name := range extra { // order: any mistake will do
		if name != "exactly_once" && wire.Nearest(name, []string{"exactly_once"}) != "" {
			return endpoint.FieldError("extra."+name, `unknown setting; did you mean "exactly_once"?`)
		}
	}
	if raw, ok := extra["exactly_once"]; ok && (kind != wire.ConnectionPostgres || string(raw) != "true" && string(raw) != "false") {
		return endpoint.FieldError("extra.exactly_once", "must be true or false, and only connections of the type postgres have it")
	}
	return nil
}

func checkPoolSize(extra map[string]json.RawMessage) error {
	if raw, ok := extra["pool_size"]; ok {
		var size int
		if json.Unmarshal(raw, &size) != nil || size < 0 || size > maxPoolSize {
			return endpoint.FieldError("extra.pool_size", fmt.Sprintf("must be a number from 0 to %d", maxPoolSize))
		}
	}
	return nil
}

// isCertificates reports whether a JSON string contains only PEM certificates.
func isCertificates(raw json.RawMessage) bool {
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return false
	}
	rest, found := []byte(text), false
	for {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			return found && len(strings.TrimSpace(string(rest))) == 0
		}
		if _, err := x509.ParseCertificate(block.Bytes); err != nil || block.Type != "CERTIFICATE" {
			return false
		}
		found = true
	}
}

// parameterLists names the members of extra that contain parameters of requests. They are always secret.
var parameterLists = []string{"query", "token_params"}

// checkHTTPLogin checks the members of extra with which a worker logs in to an HTTP API.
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
	return checkURL(h.backend.ReachableByTasks, "extra.token_url", address)
}
