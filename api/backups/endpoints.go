package backups

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of backups.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	example := endpoint.Object{"created_at": "2026-12-24T03:00:00Z", "node": "n1", "state_machine_version": 1}
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/backup", Do: h.getBackup, Tag: "cluster", Needs: auth.Cluster, Summary: "Download a backup",
			About: "Contains everything that was acknowledged before the request: tasks, runs, modules, settings and blobs. " +
				"Secrets stay encrypted, and their key is not included. " +
				"If the response breaks off, the file is incomplete: check it with `windrow cluster backup verify`.",
			Traits:  endpoint.Audited,
			Query:   []string{"backup_after", "backup_since"},
			Replies: endpoint.Replies(200, "The backup, in the format of `windrow cluster backup`.", endpoint.Raw(wire.TypeBinary))},
		{Method: "POST", Path: "/v1/restore/check", Do: h.checkRestore, Tag: "cluster", Needs: auth.Cluster, Summary: "Check if a backup can be restored",
			About:   "Returns which blobs of the backup must be uploaded first. `windrow cluster restore` does this.",
			Body:    endpoint.Of[wire.RestoreCheck]().WithExample(endpoint.Object{"backup": example, "replace": true}),
			Replies: endpoint.Replies(200, "The cluster can restore the backup.", endpoint.Of[wire.RestoreMissing]()),
			Codes:   []string{wire.CodeConflict, wire.CodeNoSecretsKey}},
		{Method: "PUT", Path: "/v1/restore/blobs/:digest", Do: h.putBlob, Tag: "cluster", Needs: auth.Cluster, Summary: "Upload a blob of a backup",
			About:  "Deleted after one hour if no restore follows.",
			Traits: endpoint.Writes, Body: endpoint.Raw(wire.TypeBinary),
			Replies: endpoint.Replies(204, "A majority of servers has stored it.", nil), Codes: []string{wire.CodeDigestMismatch}},
		{Method: "POST", Path: "/v1/restore", Do: h.restore, Tag: "cluster", Needs: auth.Cluster, Summary: "Restore a backup",
			About: "Replaces all data of the cluster, and pauses it until `POST /v1/cluster/resume`. With `replace`, it keeps its tokens and its audit log. " +
				"Use `windrow cluster restore`, which uploads the blobs first.",
			Traits:  endpoint.Writes | endpoint.Idempotent,
			Body:    endpoint.Of[wire.Restore]().WithExample(endpoint.Object{"backup": example, "state": []string{"sha256:" + exampleDigest}}),
			Replies: endpoint.Replies(204, "Restored.", nil), Codes: []string{wire.CodeConflict, wire.CodeNotFound, wire.CodeNoSecretsKey}},
		{Method: "POST", Path: "/v1/cluster/resume", Do: resume, Tag: "cluster", Needs: auth.Cluster, Summary: "Resume a restored cluster",
			About: "After a restore, no task, schedule, webhook or scheduled backup runs until this request. " +
				"Whatever was stopped or paused by itself stays so.",
			Traits:  endpoint.Writes,
			Replies: endpoint.Replies(204, "The cluster is running.", nil)},
	}
}

const exampleDigest = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
