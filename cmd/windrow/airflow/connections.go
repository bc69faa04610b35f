// Package airflow reads files that Airflow writes.
package airflow

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Connection is a connection of Airflow.
type Connection struct {
	Name     string
	Settings wire.ConnectionSettings
	Err      error // why it cannot be used here; it contains no credentials
}

// variablePrefix is the start of environment variables that contain a connection.
const variablePrefix = "AIRFLOW_CONN_"

// ReadFolder reads connections from a folder with one file for each, as Kubernetes mounts
// a secret. The names of the files are those of environment variables or connections.
func ReadFolder(folder string) ([]Connection, error) {
	files, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	values := map[string]any{}
	for _, f := range files {
		path := filepath.Join(folder, f.Name())
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || strings.HasPrefix(f.Name(), ".") {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		values[nameOf(f.Name())] = strings.TrimSpace(string(text))
	}
	return connectionsOf(values), nil
}

// Read reads connections from the output of "airflow connections export" in any of its
// formats (JSON, YAML and env), or from a list of environment variables AIRFLOW_CONN_….
func Read(text []byte) ([]Connection, error) {
	if variables := readVariables(text); variables != nil {
		return connectionsOf(variables), nil
	}
	var all map[string]any
	if err := yaml.Unmarshal(text, &all); err != nil || len(all) == 0 { // JSON is also YAML
		return nil, errors.New(`no connections found: use the output of "airflow connections export", or lines such as AIRFLOW_CONN_NAME=URL`)
	}
	return connectionsOf(all), nil
}

var variablePattern = regexp.MustCompile(`^(?:export\s+)?([A-Za-z_][A-Za-z0-9_.-]*)=(.*)$`)

// readVariables reads lines such as NAME=URL. It returns nil if the first line is not one.
func readVariables(text []byte) map[string]any {
	named, others := map[string]any{}, map[string]any{}
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		parts := variablePattern.FindSubmatch(line)
		switch {
		case parts == nil && len(named)+len(others) == 0:
			return nil
		case parts == nil: // the next line of another variable
		case strings.HasPrefix(string(parts[1]), variablePrefix):
			named[nameOf(string(parts[1]))] = unquoted(string(parts[2]))
		default:
			others[string(parts[1])] = unquoted(string(parts[2]))
		}
	}
	if len(named) > 0 { // so the others belong to other programs
		return named
	}
	if len(others) == 0 {
		return nil
	}
	return others
}

// nameOf returns the connection that an environment variable defines.
func nameOf(variable string) string {
	if name, ok := strings.CutPrefix(variable, variablePrefix); ok {
		return strings.ToLower(name)
	}
	return variable
}

// unquoted removes the quotes of a shell around a value.
func unquoted(text string) string {
	if n := len(text); n >= 2 && text[0] == text[n-1] && (text[0] == '\'' || text[0] == '"') {
		return text[1 : n-1]
	}
	return text
}

func connectionsOf(values map[string]any) []Connection {
	list := make([]Connection, 0, len(values))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		settings, err := settingsOf(values[name])
		if errors.Is(err, errOwnLogin) {
			err = sshAdvice(name, &settings)
		}
		list = append(list, Connection{name, settings, err})
	}
	return list
}

// errOwnLogin marks a connection whose credentials a task must read. Only the user can allow that.
var errOwnLogin = errors.New("tasks log in to SSH servers themselves, so they need the credentials")

// sshAdvice returns errOwnLogin with the steps that set up a connection.
func sshAdvice(name string, s *wire.ConnectionSettings) error {
	address := net.JoinHostPort(s.Host, fmt.Sprint(cmp.Or(s.Port, 22)))
	return fmt.Errorf("%w. Run `windrow connection set %[2]s tcp://%[3]s`, store this connection's JSON or URL with "+
		"`windrow secret set %[2]s --file FILE --trim --module MODULE`, and set %[4]s = \"${secrets.%[2]s}\" in [tool.windrow.env]",
		errOwnLogin, name, address, variablePrefix+strings.ToUpper(name))
}

// settingsOf converts a connection, which is a URL, an object, or a text with an object.
func settingsOf(value any) (s wire.ConnectionSettings, err error) {
	if list, ok := value.([]any); ok && len(list) > 0 { // files of Airflow's secrets backend can have lists
		value = list[0]
	}
	text, isText := value.(string)
	object, err := json.Marshal(value)
	if isText && strings.HasPrefix(text, "{") {
		object, isText = []byte(text), false
	}
	var fields connectionFields
	switch {
	case isText:
		s.URI = text
	case err != nil || json.Unmarshal(object, &fields) != nil:
		return s, errors.New("it is neither a URL nor an object with conn_type, host, port, schema, login, password and extra")
	default:
		if s, err = fields.settings(); err != nil {
			return s, err
		}
	}
	if err := s.ReadURI(); err != nil {
		return s, err
	}
	if s.Type == "ssh" || s.Type == "sftp" {
		return s, errOwnLogin
	}
	t, ok := wire.FindConnectionType(s.Type)
	if !ok {
		return s, fmt.Errorf("tasks cannot use the type %q, only %s", s.Type, wire.ConnectionTypeNames())
	}
	s.Type = t.Name
	if s.Type == wire.ConnectionHTTP {
		readHeaders(&s)
	}
	return s, nil
}
