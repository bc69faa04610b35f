package streams

import (
	"reflect"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// EventEndpoints are the endpoints of events.
func (h *Handlers) EventEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/events", Do: h.getEvents, Tag: "events", Needs: auth.Read, Summary: "Stream events",
			About: "Server-sent events for every committed change of a task, run or schedule. Resume with Last-Event-ID or ?after=. " +
				"The event reset means that older events are no longer available. " +
				"A comment every 15 s shows that the stream is alive. With ?summary=1s, one event named summary replaces all events of a second.",
			Traits: endpoint.Namespaced, Query: []string{"event_task", "event_queue", "event_type", "event_run", "summary", "after", "last_event_id"},
			Replies: endpoint.Replies(200, "A stream of events.", &endpoint.Content{Types: []string{endpoint.TypeEvents}, Event: reflect.TypeFor[wire.Event]()}),
			Codes:   []string{wire.CodeUnsupported}},
	}
}

// LogEndpoints are the endpoints of logs.
func (h *Handlers) LogEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/tasks/:id/logs", Do: h.getLog, Tag: "tasks", Needs: auth.Read, Summary: "Get the log of a task",
			About: "Returns what the attempts wrote to stderr and to the log, in order. With ?follow=true, the response continues until the task has finished. " +
				"A client that follows and accepts text/event-stream receives events: " +
				"log with a piece of text, progress with the newest progress, and end as the last event. " +
				"If the stream breaks off before end, resume it on any node: pass the id of the last event as Last-Event-ID or ?after=.",
			Traits: endpoint.Reads | endpoint.SyncsItself | endpoint.Namespaced,
			Query:  append([]string{"follow", "attempt", "log_after", "log_event_id"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The log.",
				&endpoint.Content{Types: []string{endpoint.TypeText, endpoint.TypeEvents}, Event: reflect.TypeFor[wire.TaskUpdate]()}), Codes: []string{wire.CodeNotFound}},
	}
}
