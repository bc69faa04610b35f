package submit

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/queue/tracing"
)

// TraceOfRun returns the place in a trace that a run's metadata carry.
func TraceOfRun(meta []byte) tracing.Context {
	if !tracing.Mentioned(meta) {
		return tracing.Context{}
	}
	var m struct {
		Trace json.RawMessage `json:"trace"`
	}
	if json.Unmarshal(meta, &m) != nil {
		return tracing.Context{}
	}
	return tracing.FromHeaders(m.Trace)
}

// TraceRun returns the metadata of a run that starts from a template, so that the run continues a
// trace.
func TraceRun(meta []byte, at tracing.Context) []byte {
	var all map[string]json.RawMessage
	if at.IsZero() || json.Unmarshal(meta, &all) != nil || all == nil {
		return meta
	}
	all["trace"] = at.Headers()
	out, err := json.Marshal(all)
	if err != nil {
		return meta
	}
	return out
}
