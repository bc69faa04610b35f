package tasks

import (
	"bytes"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// signatureOverhead estimates the memory of one signature while the canvas is
// processed, in bytes.
const signatureOverhead = 640

// ReserveSignatures reserves memory for the signatures of a body, until it is freed.
func ReserveSignatures(body *endpoint.Body) error {
	return body.Reserve(int64(cap(body.Bytes)) + min(signatures(body.Bytes), wire.MaxCanvas)*signatureOverhead)
}

// reserveLinks is ReserveSignatures for a body with calls, if they can have callbacks.
func reserveLinks(body *endpoint.Body) (linked bool, err error) {
	if !bytes.Contains(body.Bytes, []byte(`"link`)) && !bytes.Contains(body.Bytes, []byte(`\u006`)) {
		return false, nil
	}
	return true, ReserveSignatures(body)
}

// signatures returns an upper bound for the calls and canvases in a body. Each has one of these
// fields, whose letters can be escaped.
func signatures(body []byte) (n int64) {
	for _, field := range [...]string{`"task"`, `"chain"`, `"group"`, `"chord"`, `"map"`, `"starmap"`, `"chunks"`, `\u006`, `\u007`} {
		n += int64(bytes.Count(body, []byte(field)))
	}
	return n
}

// SubmitRun creates a run. If an idempotency key answered, the id is that of the first
// request.
func SubmitRun(req *endpoint.Request, run *submit.Run) (id queue.ID, replayed bool, index uint64, err error) {
	id = run.ID
	if reuse, err := req.Flag("reuse_ids"); err != nil {
		return id, false, 0, err
	} else if reuse {
		run.ReuseIDs()
	}
	earlier, err := Once(run.Earlier, func() error {
		r, at, err := req.ProposeAll(run.Commands(req.Idempotency))
		index = at
		if r.Replayed && len(r.IDs) > 0 {
			id, replayed = r.IDs[0], true
		}
		return err
	})
	if earlier != nil {
		req.MarkReplayed(true)
		return earlier[0].Run(), true, 0, nil
	}
	return id, replayed, index, err
}

// submitLinked creates the run of a call with callbacks. The call is its first task.
func (h *Handlers) submitLinked(req *endpoint.Request, call *wire.Call, _ *endpoint.Body) (a accepted, err error) {
	run, err := h.submitter.Canvas(req.Context, req.Namespace, &wire.Canvas{Call: call})
	if err != nil {
		return a, err
	}
	id, replayed, index, err := SubmitRun(req, run)
	return accepted{id.Plus(1), run.FirstSpec(), replayed, index}, err
}
