package modules

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// BlobEndpoints are the endpoints of blobs.
func (h *Handlers) BlobEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "PUT", Path: "/v1/blobs/:digest", Do: h.putBlob, Tag: "blobs", Needs: auth.Submit, Summary: "Upload a blob",
			About:  "Deleted after one hour if nothing references it.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Namespaced, Body: endpoint.Raw(wire.TypeBinary, wire.TypeJSON, wire.TypeWasm),
			Replies: endpoint.Replies(201, "A majority of servers has stored it.", endpoint.Of[wire.Blob]()), Codes: []string{wire.CodeDigestMismatch, wire.CodeQuota}},
		{Method: "GET", Path: "/v1/blobs/:digest", Do: h.getBlob, Tag: "blobs", Needs: auth.Read, Summary: "Download a blob",
			About:   "The namespace must reference the blob, or have uploaded it during the last hour.",
			Traits:  endpoint.Reads | endpoint.Namespaced,
			Replies: endpoint.Replies(200, "The bytes of the blob.", endpoint.Raw(wire.TypeBinary)), Codes: []string{wire.CodeNotFound}},
	}
}
