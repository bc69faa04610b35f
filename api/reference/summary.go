package reference

import "github.com/windrow-dev/windrow/api/openapi"

// summaryParameters returns the parameters of searches, statistics and summaries.
func summaryParameters() map[string]*openapi.Parameter {
	span := text(patternSpan+"|^$", "30s", "1m")
	span.MaxLength = 64
	steps, groupings := openapi.Texts("1m", "5m", "1h", "6h", "24h"), openapi.Texts("task", "queue")
	steps.Type, groupings.Type = "string", "string"
	search := &openapi.Schema{Type: "string", MaxLength: 255}
	return map[string]*openapi.Parameter{
		"overview_since": named("query", "since", "Only count what happened after this time. A duration such as 1h means that long ago. The default is 24h.",
			since()),
		"stats_since": named("query", "since", "The start of the time to report. A duration such as 24h means that long ago. The default is 1h.", since()),
		"stats_until": named("query", "until", "The end of the time to report. The default is now.", since()),
		"step":        named("query", "step", "The length of a bucket. The default gives at most 120 buckets.", steps),
		"by":          named("query", "by", "One group for each task or queue. Without it, there is one group for all tasks.", groupings),
		"q": named("query", "q", "Only tasks with this text in their name, error, id, a label or their arguments, such as 4711 or customer_id=4711. "+
			"Upper and lower case are the same. Redacted values and arguments above 64 KiB are not searched.",
			search),
		"error": named("query", "error", "Only tasks with this text in the type or message of their error.", search),
		"cause": named("query", "cause", "Only failed tasks with this cause, as GET /v1/overview returns it.",
			text("^([0-9a-f]{16})?$", "c1f04be2a1d09377")),
		"min_duration": named("query", "min_duration", "Only tasks whose last attempt ran for at least this long.", span),
		"summary": named("query", "summary",
			"Sends one event for each interval of this length in which something has changed, instead of each event: see EventSummary.", text(patternSpan+"|^$", "1s")),
	}
}
