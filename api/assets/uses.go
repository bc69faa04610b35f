package assets

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// knownAssets returns all assets of a namespace by name. An asset is known if
// it has an event or a description, or if a workflow or a schedule names it.
func (h *Handlers) knownAssets(namespace string) []wire.Asset {
	known := map[string]*wire.Asset{}
	of := func(name string) *wire.Asset {
		if known[name] == nil {
			known[name] = &wire.Asset{Name: name}
		}
		return known[name]
	}
	for _, v := range h.backend.Assets(namespace) {
		a := of(v.Name)
		a.Events, a.LastAt = v.Events, endpoint.TimeAt(v.LastAt)
	}
	h.eachDocument(command.KindAsset, namespace, func(d *command.Document) {
		var about wire.AssetSettings
		_ = json.Unmarshal(d.Body, &about) // an unreadable description is not shown
		of(d.Name).Description = about.Description
	})
	h.eachDocument(command.KindWorkflow, namespace, func(d *command.Document) {
		var uses struct{ Outlets, Inlets map[string][]string }
		_ = json.Unmarshal(d.Body, &uses)
		for name, nodes := range uses.Outlets { // order: sorted below
			of(name).MadeBy = append(of(name).MadeBy, nodesOf(d.Name, nodes)...)
		}
		for name, nodes := range uses.Inlets { // order: sorted below
			of(name).ReadBy = append(of(name).ReadBy, nodesOf(d.Name, nodes)...)
		}
	})
	for _, v := range h.backend.Schedules(namespace) {
		if v.EventsSince == 0 {
			continue
		}
		plan, _ := codec.Decode[command.NewRun](v.RunTemplate) // it was valid when it was stored
		for _, name := range plan.Assets {
			of(name).Schedules = append(of(name).Schedules, v.Name)
		}
	}
	all := make([]wire.Asset, 0, len(known))
	for _, a := range known { // order: sorted below
		all = append(all, *a)
	}
	slices.SortFunc(all, func(a, b wire.Asset) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// eachDocument calls take for the newest version of each document of a kind,
// sorted by name.
func (h *Handlers) eachDocument(kind, namespace string, take func(*command.Document)) {
	const page = 1000
	for after := ""; ; {
		docs := h.backend.Documents(kind, namespace, after, page)
		for i := range docs {
			take(&docs[i])
		}
		if len(docs) < page {
			return
		}
		after = docs[page-1].Name
	}
}

// nodesOf returns the names of nodes with the name of their workflow.
func nodesOf(workflow string, nodes []string) []string {
	all := make([]string, len(nodes))
	for i, n := range nodes {
		all[i] = workflow + "." + n
	}
	return all
}
