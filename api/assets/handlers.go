// Package assets serves the endpoints of assets.
package assets

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend reads assets, and what uses them, from the applied state of a node.
type Backend interface {
	// Assets lists the assets of a namespace by name.
	Assets(namespace string) []workflow.AssetView
	// AssetEvents returns the latest events of an asset, newest first.
	AssetEvents(name workflow.AssetName, limit int) ([]workflow.AssetEvent, error)
	Schedules(namespace string) []workflow.ScheduleView
	Documents(kind, namespace, after string, limit int) []command.Document
}

// Handlers serves the endpoints.
type Handlers struct {
	backend Backend
}

// New returns the handlers of a node.
func New(backend Backend) *Handlers { return &Handlers{backend} }
