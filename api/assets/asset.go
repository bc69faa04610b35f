package assets

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// eventsShown limits the events in the response for one asset.
const eventsShown = 100

// listAssets returns all assets of a namespace, by name.
func (h *Handlers) listAssets(req *endpoint.Request) error {
	return endpoint.SendList(req, h.knownAssets(req.Namespace), func(a *wire.Asset) (string, wire.Asset) { return a.Name, *a })
}

// getAsset returns an asset with its newest events.
func (h *Handlers) getAsset(req *endpoint.Request) error {
	return h.sendAsset(req)
}

func (h *Handlers) sendAsset(req *endpoint.Request) error {
	of := workflow.AssetName{Namespace: req.Namespace, Name: req.Name}
	events, err := h.backend.AssetEvents(of, eventsShown)
	if err != nil {
		return err
	}
	all := h.knownAssets(of.Namespace)
	i, known := slices.BinarySearchFunc(all, of.Name, func(a wire.Asset, name string) int { return strings.Compare(a.Name, name) })
	if !known {
		return refusal.New(wire.CodeNotFound, "no asset %q in namespace %q: POST /v1/assets/%s/events creates it", of.Name, of.Namespace, of.Name)
	}
	a := all[i]
	for _, e := range events {
		w := wire.AssetEvent{Number: e.Number, At: wire.Time{Time: time.Unix(0, e.At).UTC()}, Extra: e.Extra}
		if !e.Task.IsZero() {
			w.TaskID = e.Task.String()
		}
		a.Newest = append(a.Newest, w)
	}
	return req.Send(http.StatusOK, &a)
}

// readAssetExtra reads the extra data of an event: any JSON, or the field extra
// of an object that has no other field.
func readAssetExtra(req *endpoint.Request) ([]byte, error) {
	raw, err := req.Value()
	if err != nil || !bytes.HasPrefix(bytes.TrimSpace(raw), []byte("{")) {
		return raw, err
	}
	var all map[string]json.RawMessage
	if err := json.Unmarshal(raw, &all); err != nil {
		return nil, err
	}
	if len(all) > 1 || len(all) == 1 && all["extra"] == nil {
		return raw, nil
	}
	return endpoint.JSONOr(all["extra"], "null"), nil
}

// postAssetEvent records an event of an asset.
func (h *Handlers) postAssetEvent(req *endpoint.Request) error {
	extra, err := readAssetExtra(req)
	if err != nil {
		return err
	}
	r, index, err := req.Propose(&command.RecordAssetEvent{Namespace: req.Namespace, Name: req.Name, Extra: extra, Idem: req.Idempotency})
	if err != nil {
		return err
	}
	req.MarkReplayed(r.Replayed)
	req.CatchUp(index)
	return h.sendAsset(req)
}

// putAsset sets the description of an asset.
func (h *Handlers) putAsset(req *endpoint.Request) error {
	var ask wire.AssetSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if err := endpoint.CheckDescription(ask.Description); err != nil {
		return err
	}
	body, err := json.Marshal(&ask)
	if err != nil {
		return err
	}
	_, index, err := req.Propose(&command.PutDocument{Kind: command.KindAsset, Namespace: req.Namespace, Name: req.Name, Body: body})
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return h.sendAsset(req)
}

// deleteAsset deletes an asset with its events. Workflows that wait for the
// asset continue to wait.
func (h *Handlers) deleteAsset(req *endpoint.Request) error {
	if _, _, err := req.Propose(&command.DeleteDocument{Kind: command.KindAsset, Namespace: req.Namespace, Name: req.Name}); err != nil {
		return err
	}
	return req.SendNothing()
}
