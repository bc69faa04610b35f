// Package metrics defines all metrics of a node. Their names are stable.
// Prometheus reads them at /metrics, and docs/reference/metrics.md is generated from
// them. Gauges are read on request. Counters are updated when an event occurs.
package metrics

// Metric is the definition of a metric.
type Metric struct {
	Name, Help string
	Kind       string // "counter", "gauge" or "histogram"
	Labels     []string
}

// All metrics. The number of label values is limited: states, routes and codes
// come from fixed lists, and at most MaxNamed queues, webhooks and namespaces
// have their own values.
var (
	moves    = Metric{"windrow_task_transitions_total", "Committed task transitions that this node has applied, by new state.", "counter", []string{"state"}}
	failures = Metric{"windrow_task_failures_total",
		"Task transitions with an error, by error type. Types that tasks choose have the value guest.", "counter", []string{"type"}}
	repeats = Metric{"windrow_task_repeats_total",
		"Tasks that were queued again after a lost attempt, by cause. Their side effects may happen twice.", "counter", []string{"cause"}}
	requests = Metric{"windrow_http_requests_total", "HTTP responses, by route and status code.", "counter", []string{"method", "route", "code"}}
	seconds  = Metric{"windrow_http_request_seconds",
		"Time until the response started, by route. Includes the time spent waiting for results.", "histogram", []string{"method", "route"}}

	pending   = Metric{"windrow_queue_pending", "Tasks that wait for a slot.", "gauge", []string{"namespace", "queue"}}
	scheduled = Metric{"windrow_queue_scheduled", "Tasks that wait for their start time.", "gauge", []string{"namespace", "queue"}}
	running   = Metric{"windrow_queue_running", "Tasks that are assigned to a worker.", "gauge", []string{"namespace", "queue"}}
	dead      = Metric{"windrow_queue_dead", "Dead letters.", "gauge", []string{"namespace", "queue"}}
	oldest    = Metric{"windrow_queue_oldest_seconds", "How long the longest-waiting task has been ready to run.", "gauge", []string{"namespace", "queue"}}

	quotaUsed  = Metric{"windrow_quota_used", "Used amount of a namespace's quota.", "gauge", []string{"namespace", "quota"}}
	quotaLimit = Metric{"windrow_quota_limit", "Limit of a namespace's quota. Left out if there is none.", "gauge", []string{"namespace", "quota"}}

	attempts = Metric{"windrow_webhook_attempts_total",
		"Webhook deliveries that this node attempted as leader, by result: delivered, failed (will be retried) or given_up.", "counter", []string{"result"}}
	delivery    = Metric{"windrow_webhook_delivery_seconds", "Time from a transition until its delivery to a webhook, measured by the leader.", "histogram", nil}
	undelivered = Metric{"windrow_webhook_pending", "Webhook events that are not delivered yet.", "gauge", []string{"namespace", "webhook"}}

	spans = Metric{"windrow_trace_spans_total",
		"Spans of OpenTelemetry traces, by result: sent, or dropped because the collector does not accept them.", "counter", []string{"result"}}

	panics = Metric{"windrow_observer_panics_total",
		"Panics of parts that follow applied log entries, such as metrics and events. Each one is a bug; tasks are not affected.", "counter", []string{"observer"}}

	leader    = Metric{"windrow_leader", "1 on the leader, otherwise 0.", "gauge", nil}
	term      = Metric{"windrow_raft_term", "Raft term.", "gauge", nil}
	committed = Metric{"windrow_raft_committed_index", "Newest log entry that is known to be on a majority of the servers.", "gauge", nil}
	applied   = Metric{"windrow_applied_index", "Newest log entry that this node has applied.", "gauge", nil}
	durable   = Metric{"windrow_durable_index", "Newest log entry that is included in the store checkpoint on disk.", "gauge", nil}
	queued    = Metric{"windrow_proposals_queued", "Commands that wait to be written to the log.", "gauge", nil}
	workers   = Metric{"windrow_workers", "Open worker sessions, by state.", "gauge", []string{"state"}}
	slots     = Metric{"windrow_worker_slots", "Attempts that all workers together can run at the same time.", "gauge", nil}
	taken     = Metric{"windrow_worker_slots_taken", "Tasks that are assigned to workers.", "gauge", nil}
	free      = Metric{"windrow_disk_free_bytes", "Free disk space for the data directory.", "gauge", nil}
	needed    = Metric{"windrow_disk_min_free_bytes", "Free disk space that the node needs to accept new work.", "gauge", nil}
	differs   = Metric{"windrow_state_differences",
		"How often this node has found a difference between the servers' states since it started. Alert above 0.", "gauge", nil}
	weak = Metric{"windrow_sandbox_missing_layers",
		"Essential sandbox layers (Landlock, seccomp, engine patches) that this node lacks. Alert above 0.", "gauge", nil}
	isolated = Metric{"windrow_isolated_entries",
		"Log entries that were applied only in part, because the rest made the state machine panic. Alert above 0.", "gauge", nil}

	heapUsed    = Metric{"windrow_memory_used_bytes", "Memory that this server's data takes, as of the last garbage collection.", "gauge", nil}
	heapLimit   = Metric{"windrow_memory_limit_bytes", "Used memory from which this server refuses new work. Left out if there is no limit.", "gauge", nil}
	missingKeys = Metric{"windrow_secrets_keys_missing", "Keys for secrets that the cluster uses and this server lacks. Alert above 0.", "gauge", nil}
	backupsFail = Metric{"windrow_backup_failing",
		"1 on the leader if its last scheduled backup has failed, is incomplete or hangs, otherwise 0.", "gauge", nil}
	certificateExpiry = Metric{"windrow_certificate_expiry_timestamp_seconds",
		"Unix time at which this node's certificate or its authority expires. Left out without TLS.", "gauge", nil}
)

// List contains all metrics in the order of the documentation.
var List = []Metric{moves, failures, repeats, requests, seconds, pending, scheduled, running, dead, oldest, quotaUsed, quotaLimit,
	attempts, delivery, undelivered, spans, panics,
	leader, term, committed, applied, durable, queued, workers, slots, taken, free, needed, isolated, differs, weak,
	heapUsed, heapLimit, missingKeys, backupsFail, certificateExpiry}

// MaxNamed is the maximum number of queues, webhooks and namespaces with their
// own label values. Further queues and webhooks count under the name "other",
// and further namespaces under an empty name.
const MaxNamed = 200
