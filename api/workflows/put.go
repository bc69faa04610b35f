package workflows

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/definition"
)

// maxDefinition limits the text of a definition, in bytes.
const maxDefinition = 16 << 20

// putWorkflow creates a new version of a workflow (201). If the definition
// equals the newest version, nothing changes (200).
func (h *Handlers) putWorkflow(req *endpoint.Request) error {
	dry, err := req.Flag("dry_run")
	if err != nil {
		return err
	}
	body, err := req.Body(maxDefinition, append([]string{wire.TypeJSON}, yamlTypes...)...)
	if err != nil {
		return err
	}
	defer body.Free()
	text, err := readDefinition(&body, strings.HasSuffix(req.Media(), "yaml"))
	if err == nil {
		err = body.Reserve(submit.DefinitionSize * int64(len(text)))
	}
	if err != nil {
		return err
	}
	var d wire.WorkflowDefinition
	if err := wire.DecodeNoCopy(bytes.Clone(text), &d); err != nil {
		return err
	}
	if d.Name != "" && d.Name != req.Name {
		return endpoint.FieldError("name",
			"is "+strconv.Quote(endpoint.Clip(d.Name))+", but the path has "+strconv.Quote(req.Name)+": leave it out, or use the same name")
	}
	if err := req.Start(""); err != nil {
		return err
	}
	if dry {
		current := uint32(command.NoVersion)
		if stored, ok := h.backend.Document(command.KindWorkflow, req.Namespace, req.Name, 0); ok {
			current = stored.Version
		}
		if err := req.CheckVersion(req.Name, current); err != nil {
			return err
		}
		w, err := h.submitter.Workflow(req.Context, req.Namespace, req.Name, text, &d)
		if err != nil {
			return err
		}
		return req.Send(http.StatusOK, &wire.Workflow{Name: req.Name, Description: d.Description, Tags: d.Tags, Definition: text, TaskCount: w.Doc.Tasks})
	}
	r, err := h.save(req, text, &d)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if r.Created {
		status = http.StatusCreated
	}
	return h.sendWorkflow(req, status, req.Namespace, req.Name, r.Version)
}

// readDefinition returns a body as JSON without spaces.
func readDefinition(body *endpoint.Body, isYAML bool) ([]byte, error) {
	if len(body.Bytes) == 0 {
		return nil, refusal.New(wire.CodeInvalidJSON, `the body is empty: send a definition such as {"tasks": {"load": {"task": "MODULE.TASK"}}}`)
	}
	if isYAML {
		if err := body.Reserve(definition.YAMLSize * int64(min(len(body.Bytes), definition.MaxYAML))); err != nil {
			return nil, err
		}
		return definition.JSON(body.Bytes)
	}
	var plain bytes.Buffer
	if json.Compact(&plain, body.Bytes) != nil {
		return bytes.Clone(body.Bytes), nil //nolint:nilerr // the parser of the definition reports what is wrong
	}
	return plain.Bytes(), nil
}

// yamlTypes lists the content types of YAML. The first one is registered.
var yamlTypes = []string{wire.TypeYAML, "application/x-yaml", "text/yaml"}

// save stores a version of a workflow with its schedule, or nothing. It tries again if the
// schedule had a tick in between.
func (h *Handlers) save(req *endpoint.Request, text []byte, d *wire.WorkflowDefinition) (command.Result, error) {
	for range endpoint.ChangeTries {
		w, err := h.submitter.Workflow(req.Context, req.Namespace, req.Name, text, d)
		if err != nil {
			return command.Result{}, err
		}
		r, index, err := req.ProposeAll(w.Commands(req.IfVersion))
		req.CatchUp(index)
		if r.Code != command.CodeConflict || !w.Outdated() {
			return r, err
		}
	}
	return command.Result{}, refusal.New(wire.CodeConflict, "the schedule of workflow %q has ticks too often to change it: pause the workflow first", req.Name)
}
