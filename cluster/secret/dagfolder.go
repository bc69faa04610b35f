package secret

import (
	"encoding/json"
	"math"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
