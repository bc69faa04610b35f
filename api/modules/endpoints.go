package modules

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of modules.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/modules", Do: h.listModules, Tag: "modules", Needs: auth.Read, Summary: "List modules",
			About:  "Returns the newest version of each module, by name.",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of modules.", endpoint.Of[wire.List[wire.Module]]())},
		{Method: "PUT", Path: "/v1/modules/:name", Do: h.putModule, Tag: "modules", Needs: auth.Upload, Summary: "Upload a module",
			About: "Send a Wasm module or component, a single Python or JavaScript file that needs no packages, " +
				"or a source archive, which windrow push creates. " +
				"It is validated and compiled before the response. Uploading the newest version again changes nothing. " +
				"A source archive can leave out parts. If the namespace lacks some of them, the error missing_parts lists their digests. " +
				"The broken files of a DAG folder do not refuse the upload: import_errors lists them. With ?dry_run=true, the module is only checked.",
			Traits: endpoint.Writes | endpoint.Namespaced,
			Query: []string{"module_argv", "module_connection", "module_secret", "module_network",
				"dry_run", "commit", "commit_author", "commit_subject", "commit_modified"},
			Body: endpoint.Raw(moduleTypes...),
			Replies: []endpoint.Reply{{Status: 201, About: "A new version.", Body: endpoint.Of[wire.Module]()}, {Status: 200,
				About: "The newest version again, or a dry run: no change.", Body: endpoint.Of[wire.Module]()}},
			Codes: []string{wire.CodeInvalidField, wire.CodeInvalidModule, wire.CodeMissingParts, wire.CodeConflict, wire.CodeQuota}},
		{Method: "GET", Path: "/v1/modules/:name", Do: h.getModule, Tag: "modules", Needs: auth.Read, Summary: "Get a module",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"version"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The module.", endpoint.Of[wire.Module]()), Codes: []string{wire.CodeModuleNotFound}},
		{Method: "DELETE", Path: "/v1/modules/:name", Do: h.deleteModule, Tag: "modules", Needs: auth.Upload,
			Summary: "Delete a module with its workflows and schedules, or one of its versions",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: append([]string{"version"}, endpoint.Freshness...),
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeModuleNotFound, wire.CodeNotFound, wire.CodeModuleInUse, wire.CodeConflict}},
		{Method: "GET", Path: "/v1/modules/:name/wasm", Do: h.getWasm, Tag: "modules", Needs: auth.Read, Summary: "Download a module",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"version"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The bytes as they were uploaded, with all parts.", endpoint.Raw(wire.TypeWasm, wire.TypeGzip)),
			Codes:   []string{wire.CodeModuleNotFound, wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/modules/:name/rollback", Do: h.rollBack, Tag: "modules", Needs: auth.Upload, Summary: "Roll back a module",
			About: "Creates a new version with the code of an earlier one, as if that was uploaded again. Its workflows and schedules replace the present ones. " +
				"Unfinished tasks and runs keep their versions.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: endpoint.Freshness,
			Body: endpoint.Of[wire.Rollback]().WithExample(endpoint.Object{"version": 1}),
			Replies: []endpoint.Reply{{Status: 201, About: "A new version.", Body: endpoint.Of[wire.Module]()},
				{Status: 200, About: "The current version has this code already.", Body: endpoint.Of[wire.Module]()}},
			Codes: []string{wire.CodeModuleNotFound, wire.CodeInvalidModule, wire.CodeConflict, wire.CodeQuota}},
		{Method: "POST", Path: "/v1/modules/:name/stop", Do: h.stopModule, Tag: "modules", Needs: auth.Operate, Summary: "Stop a module",
			About: "Stops its running attempts and starts no new ones. New calls of the module are refused. " +
				"Waiting and stopped tasks are kept, except stopped tasks that run at most once.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The stopped module.", endpoint.Of[wire.Module]()), Codes: []string{wire.CodeModuleNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/modules/:name/resume", Do: h.resumeModule, Tag: "modules", Needs: auth.Operate, Summary: "Resume a stopped module",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The module.", endpoint.Of[wire.Module]()), Codes: []string{wire.CodeModuleNotFound, wire.CodeConflict}},
	}
}

// BlobEndpoints are the endpoints of blobs.
func (h *Handlers) BlobEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "PUT", Path: "/v1/blobs/:digest", Do: h.putBlob, Tag: "blobs", Needs: auth.Submit, Summary: "Upload a blob",
			About:  "Calls and runs can name it in files. It is deleted after one hour if nothing references it.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Namespaced, Body: endpoint.Raw(wire.TypeBinary, wire.TypeJSON, wire.TypeWasm),
			Replies: endpoint.Replies(201, "A majority of servers has stored it.", endpoint.Of[wire.Blob]()), Codes: []string{wire.CodeDigestMismatch, wire.CodeQuota}},
		{Method: "GET", Path: "/v1/blobs/:digest", Do: h.getBlob, Tag: "blobs", Needs: auth.Read, Summary: "Download a blob",
			About:   "The namespace must reference the blob, or have uploaded it during the last hour.",
			Traits:  endpoint.Reads | endpoint.Namespaced,
			Replies: endpoint.Replies(200, "The bytes of the blob.", endpoint.Raw(wire.TypeBinary)), Codes: []string{wire.CodeNotFound}},
	}
}
