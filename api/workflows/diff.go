package workflows

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// diffWorkflow lists the fields that differ between two versions of a workflow.
// By default ?to= is the newest version and ?from= the one before it.
func (h *Handlers) diffWorkflow(req *endpoint.Request) error {
	from, err := req.Number("from", 1<<31-1, 0)
	if err != nil {
		return err
	}
	to, err := req.Number("to", 1<<31-1, 0)
	if err != nil {
		return err
	}
	newer, version, err := h.definitionAt(req.Namespace, req.Name, uint32(to))
	if err != nil {
		return err
	}
	from = cmp.Or(from, int(version)-1)
	older, _, err := h.definitionAt(req.Namespace, req.Name, uint32(max(from, 1)))
	if err != nil {
		return err
	}
	out := wire.WorkflowDiff{Name: req.Name, From: uint32(max(from, 1)), To: version, Changes: []wire.WorkflowChange{}}
	compare("", older, newer, &out.Changes)
	return req.Send(http.StatusOK, &out)
}

func (h *Handlers) definitionAt(namespace, name string, version uint32) (json.RawMessage, uint32, error) {
	d, err := h.submitter.FindWorkflow(namespace, name, version)
	if err != nil {
		return nil, 0, err
	}
	doc, err := submit.ReadWorkflow(&d)
	if err != nil {
		return nil, 0, err
	}
	text, err := doc.Definition()
	return text, d.Version, err
}

// compare lists the differences between two values. It compares objects field
// by field, and other values as a whole.
func compare(at string, a, b json.RawMessage, out *[]wire.WorkflowChange) {
	if bytes.Equal(a, b) {
		return
	}
	var x, y map[string]json.RawMessage
	if len(a) == 0 || len(b) == 0 || a[0] != '{' || b[0] != '{' || json.Unmarshal(a, &x) != nil || json.Unmarshal(b, &y) != nil {
		*out = append(*out, wire.WorkflowChange{Path: at, Old: a, New: b})
		return
	}
	names := make([]string, 0, len(x)+len(y))
	for name := range x { // order: sorted below
		names = append(names, name)
	}
	for name := range y { // order: sorted below
		if _, both := x[name]; !both {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, cmp.Compare[string])
	for _, name := range names {
		inner := name
		if at != "" {
			inner = at + "." + name
		}
		if !submit.IsTask(name) {
			inner = at + "[" + strconv.Quote(name) + "]"
		}
		compare(inner, x[name], y[name], out)
	}
}
