package tasks

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// DeadEndpoints are the endpoints of dead letters.
func (h *Handlers) DeadEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/queues/:name/dead", Do: h.listDead, Tag: "queues", Needs: auth.Read, Summary: "List a queue's dead-lettered tasks",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: append([]string{"state", "task", "since", "until"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of tasks.", endpoint.Of[wire.List[wire.Task]]())},
		{Method: "POST", Path: "/v1/queues/:name/dead/replay", Do: h.replayDead, Tag: "queues", Needs: auth.Submit, Summary: "Replay dead-lettered tasks",
			About:  "Replays the given tasks, or the newest ones. Each becomes a new task with a new id.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.Replay]().AsOptional().WithExample(endpoint.Object{"limit": 10}),
			Replies: endpoint.Replies(200, "The replayed tasks and their new ids.", endpoint.Of[wire.Replayed]()),
			Codes:   append([]string{wire.CodeNotFound, "stage_expired"}, endpoint.SubmitCodes...)},
	}
}
