package secret

import (
	"cmp"
	"encoding/json"
	"math"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// readAirflowNames sets the fields that a connection has under the names of Airflow's hooks,
// so that the protocols need to know only one name. The stored connection stays unchanged.
func readAirflowNames(t *Target, c *command.Connection) {
	if t.Extra == nil {
		t.Extra = map[string]json.RawMessage{}
	}
	if mode := c.TLSSetting(); mode != "" {
		t.Extra["tls"], _ = json.Marshal(mode) // a string can always be encoded
	}
	if _, ok := t.Extra["region"]; !ok && t.Extra["region_name"] != nil {
		t.Extra["region"] = t.Extra["region_name"]
	}
	text := func(name string) (value string) {
		_ = json.Unmarshal(t.Extra[name], &value) // another type means no text
		return value
	}
	switch {
	case isSlack(t.Type), strings.HasPrefix(t.BaseURL, slackHooks) && t.Login == "" && t.Password != "":
		readSlack(t)
	case t.Type == wire.ConnectionSMTP:
		if port, mode, err := c.MailTransport(); err == nil {
			t.Port = int(port)
			t.Extra["tls"], _ = json.Marshal(mode)
			t.Extra["verify"], _ = json.Marshal(c.TLSSetting() != command.TLSRequire)
		}
	case t.Type == wire.ConnectionAWS && t.Login == "":
		t.Login, t.Password = text("aws_access_key_id"), text("aws_secret_access_key")
	case t.Type == wire.ConnectionRedis && t.Schema == "" && t.Extra["db"] != nil:
		var number json.Number
		if json.Unmarshal(t.Extra["db"], &number) == nil { // Airflow stores a number or a string
			t.Schema = number.String()
		}
	}
}

// Airflow's types of connections to Slack, and the place of its webhooks.
const (
	slackAPI     = "slack"
	slackWebhook = "slackwebhook"
	slackHooks   = "https://hooks.slack.com/services"
)

func isSlack(connectionType string) bool {
	return connectionType == slackAPI || connectionType == slackWebhook
}

// readSlack makes a connection to Slack one of type http. Its password is the token of the API, or the URL of a
// webhook, or the end of that URL.
func readSlack(t *Target) {
	base, secret := cmp.Or(t.BaseURL, t.Host), t.Password
	if base != "" && !strings.Contains(base, "://") {
		base = "https://" + base
	}
	switch {
	case t.Type == slackAPI:
		t.BaseURL, t.Token = cmp.Or(base, "https://slack.com/api"), secret
	case strings.Contains(secret, "://"):
		t.BaseURL = secret
	default:
		t.BaseURL = strings.TrimSuffix(cmp.Or(base, slackHooks), "/") + "/" + strings.TrimPrefix(secret, "/")
	}
	t.IsWebhook = t.Type != slackAPI
	t.Type, t.Login, t.Password = wire.ConnectionHTTP, "", ""
	t.Hide = append(t.Hide, secret, secret[strings.LastIndexByte(secret, '/')+1:])
}

// importSettings holds what the files of a DAG folder can read while they are imported. Their tasks can read the same.
type importSettings struct {
	Variables   map[string]json.RawMessage `json:"variables"`
	Connections map[string]*Description    `json:"connections"`
	// Workflows lists the stored workflows whose attempts compare their definitions. It is empty at the upload.
	Workflows []wire.ModuleWorkflow `json:"workflows,omitempty"`
}

// UploadSettings returns all variables and the public parts of all connections that a module can use, as JSON.
func (s *Store) UploadSettings(namespace, module string) (json.RawMessage, error) {
	names := func(kind string) (list []string) {
		for _, d := range s.Documents.Documents(kind, namespace, "", math.MaxInt) {
			list = append(list, d.Name)
		}
		return list
	}
	return s.importSettings(namespace, module, &wire.ModuleImport{Variables: names(command.KindVariable), Connections: names(command.KindConnection)}, nil)
}

// importSettings returns the current values of those settings that exist, as JSON.
func (s *Store) importSettings(namespace, module string, wanted *wire.ModuleImport, workflows []wire.ModuleWorkflow) (json.RawMessage, error) {
	found := importSettings{map[string]json.RawMessage{}, map[string]*Description{}, workflows}
	for _, name := range wanted.Variables {
		if value := s.Variable(namespace, name); len(value) > 0 {
			found.Variables[name] = value
		}
	}
	for _, name := range wanted.Connections {
		if d, err := s.describe(namespace, module, name); err == nil {
			found.Connections[name] = d
		}
	}
	return json.Marshal(&found)
}
