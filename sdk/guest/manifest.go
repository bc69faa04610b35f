package guest

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest/schema"
)

// manifest describes the content of the module.
type manifest struct {
	ABI   int            `json:"abi"`
	SDK   string         `json:"sdk"`
	Tasks []manifestTask `json:"tasks"`
	// Workflows and Schedules are named definitions, as in PUT
	// /v1/workflows/{name} and /v1/schedules/{name}. They are already encoded,
	// so that modules without them do not link the encoder.
	Workflows []json.RawMessage `json:"workflows,omitempty"`
	Schedules []json.RawMessage `json:"schedules,omitempty"`
}

type manifestTask struct {
	Name         string         `json:"name"`
	Description  string         `json:"description,omitempty"`
	Params       *schema.Schema `json:"params"`
	Result       *schema.Schema `json:"result,omitempty"`
	Defaults     map[string]any `json:"defaults,omitempty"`
	Capabilities []string       `json:"capabilities,omitempty"`
}

// sdkName is the name of the SDK in the manifest.
const sdkName = "windrow-go/1"

// Manifest returns the module's manifest as it is uploaded. The error lists all
// invalid tasks.
func Manifest() ([]byte, error) {
	m := manifest{ABI: abi.Version, SDK: sdkName}
	if len(tasks) == 0 {
		return nil, errors.New("this module has no tasks: call guest.Handle in a package variable or an init function, because main does not run")
	}
	var faults []error
	seen := map[string]bool{}
	for _, t := range tasks {
		d, err := describe(t)
		if err == nil && seen[d.Name] {
			err = errors.New("another task of this module has the same name")
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("task %q: %w", t.Name(), err))
			continue
		}
		seen[d.Name] = true
		m.Tasks = append(m.Tasks, *d)
	}
	for _, carry := range carried {
		faults = append(faults, carry(&m))
	}
	if err := errors.Join(faults...); err != nil {
		return nil, err
	}
	return encode(m)
}

func describe(t handler) (*manifestTask, error) {
	if !isName(t.Name()) {
		return nil, errors.New("a task name must start with a letter or _, followed by A-Z, a-z, 0-9, _, . and -")
	}
	params, err := t.Params()
	if err != nil {
		return nil, err
	}
	s := t.settings()
	if err := errors.Join(s.faults...); err != nil {
		return nil, err
	}
	return &manifestTask{Name: t.Name(), Description: s.description, Params: params, Result: t.result(), Defaults: s.defaults, Capabilities: s.capabilities}, nil
}

// maxName is the maximum length of a task's name.
const maxName = 255

func isName(s string) bool {
	for i := range len(s) {
		c := s[i]
		letter := c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_'
		if !letter && (i == 0 || (c < '0' || c > '9') && c != '.' && c != '-') {
			return false
		}
	}
	return s != "" && len(s) <= maxName
}

// Describe passes the manifest to the host and returns 0. If the module is
// invalid, it reports the error and returns 1. The entry point of the module
// calls it.
func Describe(h Host) int32 {
	text, err := Manifest()
	if err == nil {
		_, err = h.Call(OpOutput, text)
	}
	if err != nil {
		return fail(h, &Failure{Type: "invalid_task", Message: err.Error()})
	}
	return 0
}
