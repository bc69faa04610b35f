package submit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// WorkflowDoc is the body of a workflow's document. The graph is stored apart from it.
type WorkflowDoc struct {
	Description string          `json:"description,omitempty"`
	Tags        []string        `json:"tags,omitempty"`
	Params      json.RawMessage `json:"params,omitempty"` // JSON Schema
	Module      string          `json:"module,omitempty"` // that the workflow belongs to
	Tasks       uint32          `json:"tasks"`
	// Outlets and Inlets list the nodes that update and that read an asset.
	Outlets map[string][]string `json:"outlets,omitempty"`
	Inlets  map[string][]string `json:"inlets,omitempty"`
	// Plain is the definition as the user wrote it, and Packed the same in gzip. A document
	// has one of them.
	Plain  json.RawMessage `json:"definition,omitempty"`
	Packed []byte          `json:"packed,omitempty"`
}

// packedFrom is the size from which definitions are compressed.
const packedFrom = 1 << 10

// ReadWorkflow decodes the document of a workflow.
func ReadWorkflow(d *command.Document) (doc WorkflowDoc, err error) {
	if err = json.Unmarshal(d.Body, &doc); err != nil {
		err = fmt.Errorf("read document of workflow %s version %d: %w", d.Name, d.Version, err)
	}
	return doc, err
}

func (d *WorkflowDoc) setDefinition(text []byte) (err error) {
	if len(text) < packedFrom {
		d.Plain = text
		return nil
	}
	d.Packed, err = compress(text)
	return err
}

func compress(text []byte) ([]byte, error) {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write(text)
	err = errors.Join(err, w.Close())
	return b.Bytes(), err
}

// Definition returns the definition as the user wrote it, as JSON.
func (d *WorkflowDoc) Definition() (json.RawMessage, error) {
	if d.Packed == nil {
		return d.Plain, nil
	}
	return decompress(d.Packed)
}

func decompress(packed []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// Read returns the definition, decoded.
func (d *WorkflowDoc) Read() (def wire.WorkflowDefinition, err error) {
	text, err := d.Definition()
	if err == nil {
		err = wire.DecodeNoCopy(text, &def)
	}
	return def, err
}

// DependsOnPast reports whether a node of the workflow waits for the previous run.
func (d *WorkflowDoc) DependsOnPast() (bool, error) {
	def, err := d.Read()
	if err != nil {
		return false, err
	}
	depends := def.Defaults != nil && (isTrue(def.Defaults.DependsOnPast) || isTrue(def.Defaults.WaitForDownstream) || isTrue(def.Defaults.WaitForPast))
	for _, g := range def.Groups {
		depends = depends || isTrue(g.DependsOnPast) || isTrue(g.WaitForDownstream) || isTrue(g.WaitForPast)
	}
	for i := range def.Tasks {
		depends = depends || isTrue(def.Tasks[i].DependsOnPast) || isTrue(def.Tasks[i].WaitForDownstream) || isTrue(def.Tasks[i].WaitForPast)
	}
	return depends, nil
}

// nodesByAsset returns the nodes that name an asset, for each asset.
func nodesByAsset(d *wire.WorkflowDefinition, names func(*wire.WorkflowNode) []string) map[string][]string {
	var all map[string][]string
	for i := range d.Tasks {
		for _, name := range names(&d.Tasks[i]) {
			if all == nil {
				all = map[string][]string{}
			}
			all[name] = append(all[name], d.Tasks[i].Name)
		}
	}
	return all
}
