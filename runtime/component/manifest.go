package component

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/component/witjson"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// manifest is the result of windrow_describe in other modules. The upload checks what the component has declared in it.
type manifest struct {
	ABI       int                          `json:"abi"`
	Tasks     []map[string]json.RawMessage `json:"tasks"`
	Workflows []json.RawMessage            `json:"workflows,omitempty"`
	Schedules []json.RawMessage            `json:"schedules,omitempty"`
	Warnings  []string                     `json:"warnings,omitempty"`
}

// Describe writes the manifest to the output: all tasks with their schemas, and whatever windrow:task/manifest adds.
func (r *Runner) Describe() error {
	m := manifest{ABI: abi.Version}
	if e := r.program.Manifest; e != nil {
		if err := r.instance.Call(e, noArguments, func(text canon.Value) error { return m.read(text.Bytes()) }); err != nil {
			return fmt.Errorf("the component's manifest is not valid: %w", err)
		}
	}
	if err := m.complete(r.program); err != nil {
		return err
	}
	r.sandbox.AppendOutput(encode(m))
	return nil
}

func (m *manifest) read(text []byte) error {
	const maxBytes = 2 << 20
	if len(text) > maxBytes {
		return fmt.Errorf("it is larger than %d MiB", maxBytes>>20)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(m); err != nil || json.Valid(text) {
		return err
	}
	return errors.New("there is text after the JSON object")
}

// declarable lists the fields of a task that do not follow from its WIT type. The manifest is written by hand, so any other is a mistake.
var declarable = []string{"name", "full_name", "description", "defaults", "capabilities", "on_retry", "on_failure"}

// complete adds the exports of a program to the declared tasks.
func (m *manifest) complete(p *Program) error {
	tasks := map[string]map[string]json.RawMessage{}
	if p.Main != nil {
		tasks[queue.MainTask] = map[string]json.RawMessage{}
	}
	for name, e := range p.Tasks {
		result := e.Type.Result
		if result != nil && result.Kind == wit.Result {
			result = result.Fields[wit.Ok].Type
		}
		tasks[name] = map[string]json.RawMessage{"params": encode(witjson.ParamsSchema(e.Type.Params)), "result": encode(witjson.SchemaOf(result))}
	}
	names := slices.Sorted(maps.Keys(tasks))
	for _, declared := range m.Tasks {
		var name string
		if json.Unmarshal(declared["name"], &name) != nil || tasks[name] == nil {
			return fmt.Errorf("the manifest has the task %.100q, but the component exports only %.1000s", name, strings.Join(names, ", "))
		}
		if tasks[name]["name"] != nil {
			return fmt.Errorf("task %q appears twice in the manifest", name)
		}
		for field, value := range declared {
			if !slices.Contains(declarable, field) {
				return fmt.Errorf("task %q of the manifest has the field %.100q: use only %s", name, field, strings.Join(declarable, ", "))
			}
			if (field == "on_retry" || field == "on_failure") && p.isTypedTask(value) {
				return fmt.Errorf("task %q of the manifest: %s: a handler receives arbitrary JSON, which no WIT function accepts: "+
					"use .main, which reads it from stdin", name, field)
			}
			tasks[name][field] = value
		}
	}
	m.Tasks, m.Warnings = nil, append(m.Warnings, p.Warnings...)
	for _, name := range names {
		tasks[name]["name"] = encode(name)
		m.Tasks = append(m.Tasks, tasks[name])
	}
	return nil
}

// isTypedTask reports whether a JSON string such as ".alert" refers to an exported function.
func (p *Program) isTypedTask(reference json.RawMessage) bool {
	var name string
	return json.Unmarshal(reference, &name) == nil && p.Tasks[strings.TrimPrefix(name, ".")] != nil
}
