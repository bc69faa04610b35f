package assets

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of assets.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/assets", Do: h.listAssets, Tag: "workflows", Needs: auth.Read, Summary: "List assets",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of assets, by name.", endpoint.Of[wire.List[wire.Asset]]())},
		{Method: "GET", Path: "/v1/assets/:name", Do: h.getAsset, Tag: "workflows", Needs: auth.Read, Summary: "Get an asset",
			About:  "Includes its newest events, the steps that produce or read it, and the schedules that wait for it.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The asset.", endpoint.Of[wire.Asset]()), Codes: []string{wire.CodeNotFound}},
		{Method: "PUT", Path: "/v1/assets/:name", Do: h.putAsset, Tag: "workflows", Needs: auth.Configure, Summary: "Set the description of an asset",
			About:   "You do not have to create assets: an asset exists as soon as it has an event or a workflow names it.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Namespaced,
			Body:    endpoint.Of[wire.AssetSettings]().WithExample(endpoint.Object{"description": "The sales table, one row per receipt."}),
			Replies: endpoint.Replies(200, "The asset.", endpoint.Of[wire.Asset]())},
		{Method: "DELETE", Path: "/v1/assets/:name", Do: h.deleteAsset, Tag: "workflows", Needs: auth.Configure, Summary: "Delete an asset",
			About:   "Also deletes its events. Sensors and schedules that wait for the asset keep waiting.",
			Traits:  endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/assets/:name/events", Do: h.postAssetEvent, Tag: "workflows", Needs: auth.Submit, Summary: "Report an asset event",
			About: "Sensors that wait for the asset finish with extra as their result, and schedules that wait for it start their runs. The body is {\"extra\": " +
				"…}; any other JSON is taken as extra itself.",
			Traits:  endpoint.Frequent | endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:    endpoint.Anything().WithExample(endpoint.Object{"extra": endpoint.Object{"rows": 3}}),
			Replies: endpoint.Replies(200, "The asset.", endpoint.Of[wire.Asset]()), Codes: []string{wire.CodeConflict}},
	}
}
