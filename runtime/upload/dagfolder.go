package upload

import (
	"encoding/json"
	"fmt"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// importReport is the part of a manifest that describes the import of a DAG folder.
type importReport struct {
	Errors      []json.RawMessage `json:"errors"` // of type wire.ImportError
	Variables   []string          `json:"variables"`
	Connections []string          `json:"connections"`
	// Sources contains File, Line and Digest of the workflows and schedules, by their names.
	Sources map[string]json.RawMessage `json:"sources"`
}

// maxErrorBytes limits the messages of all import errors together, and also their traces. They are stored with the module.
const maxErrorBytes = 64 << 10

// addTo adds the report to a module that has its workflows and schedules.
func (r *importReport) addTo(m *wire.Module) error {
	if max(len(r.Errors), len(r.Variables), len(r.Connections)) > maxDefinitions {
		return fmt.Errorf("the import has more than %d errors, variables or connections: split the module", maxDefinitions)
	}
	m.Import.Variables, m.Import.Connections = r.Variables, r.Connections
	for _, list := range [][]wire.ModuleWorkflow{m.Workflows, m.Schedules} {
		for i := range list {
			var source wire.ModuleWorkflow
			if err := wire.DecodeExtensible(r.Sources[list[i].Name], &source); err != nil {
				return fmt.Errorf("the manifest does not say which file defines %q", list[i].Name)
			}
			list[i].File, list[i].Line, list[i].Digest = source.File, source.Line, source.Digest
		}
	}
	traces := 0
	for _, text := range r.Errors {
		var e wire.ImportError
		if err := wire.DecodeExtensible(text, &e); err != nil {
			return fmt.Errorf("windrow_describe returned no valid manifest: %w", err)
		}
		e.Message = queue.Clip(e.Message, maxErrorBytes/len(r.Errors))
		traces += len(e.Trace)
		if traces > maxErrorBytes {
			e.Trace = ""
		}
		e.Kept = nil
		m.ImportErrors = append(m.ImportErrors, e)
	}
	return nil
}

// maskImportErrors hides the secrets in the import errors of a manifest. An invalid manifest stays as it is.
func maskImportErrors(raw []byte, secrets *redact.Exact) []byte {
	var m manifest
	if wire.DecodeExtensible(raw, &m) != nil || len(m.Import.Errors) > maxDefinitions {
		return raw
	}
	for i, text := range m.Import.Errors {
		var e wire.ImportError
		if json.Unmarshal(text, &e) == nil {
			e.Message, e.Trace = secrets.Masked(e.Message), secrets.Masked(e.Trace)
			m.Import.Errors[i], _ = json.Marshal(&e) // it has only strings and numbers
		}
	}
	masked, err := json.Marshal(&m)
	if err != nil {
		return raw
	}
	return masked
}
