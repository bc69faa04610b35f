package tasks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/calltext"
	"github.com/windrow-dev/windrow/queue/tracing"
)

// The views of tasks are written by hand, without encoding/json. They are the
// most frequent large answers, and results must remain unchanged byte by byte.
// A test compares them with wire.Task.

// AppendView appends the fields of a task that lists contain, without the last
// brace.
func AppendView(b []byte, v *queue.View) []byte {
	b = append(b, `{"id":"`...)
	b = append(b, v.ID.String()...)
	b = endpoint.AppendOptional(append(b, '"'), `,"client_id":`, clientIDOf(v))
	b = append(b, `,"task":"`...)
	b = append(b, v.Spec.Name()...)
	b = append(b, '"')
	b = endpoint.AppendOptional(b, `,"shadow":`, v.Shadow)
	b = append(b, `,"module":"`...)
	b = append(b, v.Spec.Module...)
	b = append(b, `","version":`...)
	b = strconv.AppendUint(b, uint64(v.Spec.Version), 10)
	b = append(b, `,"queue":"`...)
	b = append(b, v.Spec.Queue...)
	b = append(b, `","priority":`...)
	b = strconv.AppendUint(b, uint64(v.Spec.Priority), 10)
	b = append(b, `,"state":"`...)
	b = append(b, v.State.String()...)
	b = append(b, '"')
	b = endpoint.AppendOptional(b, `,"waits_for":`, v.WaitsFor)
	if len(v.UnreadSignals) > 0 {
		names, _ := json.Marshal(v.UnreadSignals) // strings always encode
		b = append(append(b, `,"unread_signals":`...), names...)
	}
	if v.Spec.IgnoreResult {
		b = append(b, `,"ignore_result":true`...)
	}
	b = append(b, `,"attempt":`...)
	b = strconv.AppendUint(b, uint64(v.Attempt), 10)
	b = append(b, `,"delivery":`...)
	b = strconv.AppendUint(b, uint64(v.Delivery), 10)
	if v.Repeats != nil {
		b = appendRepeats(b, v.Repeats)
	}
	if v.Resumes > 0 {
		b = append(b, `,"resumes":`...)
		b = strconv.AppendUint(b, uint64(v.Resumes), 10)
	}
	b = append(b, `,"created_at":`...)
	b = endpoint.AppendTime(b, v.CreatedAt)
	for _, t := range [...]struct {
		name string
		at   int64
	}{{`,"ready_at":`, v.ReadyAt}, {`,"expires_at":`, v.ExpiresAt}, {`,"started_at":`, v.StartedAt},
		{`,"finished_at":`, v.FinishedAt}, {`,"removed_at":`, v.RemovedAt}, {`,"waits_until":`, v.WaitsUntil}} {
		if t.at != 0 {
			b = endpoint.AppendTime(append(b, t.name...), t.at)
		}
	}
	if e := ErrorOf(v); e != nil {
		b = appendError(append(b, `,"error":`...), e, &v.Spec)
	}
	if v.Usage != (queue.Usage{}) {
		b = appendUsage(append(b, `,"usage":`...), &v.Usage)
	}
	worker, person := WhoEnded(v)
	b = endpoint.AppendOptional(b, `,"worker":`, worker)
	b = endpoint.AppendOptional(b, `,"answered_by":`, person)
	if !v.Run.IsZero() {
		b = endpoint.AppendOptional(b, `,"run_id":`, v.Run.String())
	}
	if !v.Cause.IsZero() {
		b = endpoint.AppendOptional(b, `,"cause":`, v.Cause.String())
	}
	if v.Dead {
		b = append(b, `,"dead":true`...)
	}
	if v.Dismissed {
		b = append(b, `,"dismissed":true`...)
	}
	if !v.RetryOf.IsZero() {
		b = endpoint.AppendOptional(b, `,"retry_of":`, v.RetryOf.String())
	}
	if !v.RetriedAs.IsZero() {
		b = endpoint.AppendOptional(b, `,"retried_as":`, v.RetriedAs.String())
	}
	if p := v.ResumePoint; p != nil {
		b = fmt.Appendf(b, `,"resume_point":{"waited":%t,"committed":%t,"started_children":%t`, p.Waited, p.Committed, p.StartedChildren)
		if p.Until != 0 {
			b = endpoint.AppendTime(append(b, `,"until":`...), p.Until)
		}
		b = append(b, '}')
	}
	return appendOptions(b, v)
}

func appendRepeats(b []byte, repeats *queue.Repeats) []byte {
	b = fmt.Appendf(b, `,"repeat_count":%d,"repeats":[`, repeats.Count)
	for i, r := range repeats.Recent {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{"cause":%q,"attempt":%d`, r.Cause, r.Attempt)
		b = endpoint.AppendString(append(b, `,"worker":`...), r.Worker)
		b = endpoint.AppendTime(append(b, `,"at":`...), r.At)
		b = fmt.Appendf(b, `,"started":%t}`, r.Started)
	}
	return append(b, ']')
}

// clientIDOf returns the id that the client chose, or nothing.
func clientIDOf(v *queue.View) string {
	if v.Client == nil {
		return ""
	}
	return v.Client.Text
}

// ErrorOf is a task's error, and of one that another kept from running that
// it did.
func ErrorOf(v *queue.View) *queue.Error {
	if v.Error == nil && v.State == queue.UpstreamFailed && !v.Cause.IsZero() {
		return &queue.Error{Type: queue.ErrDependency, Message: "task " + v.Cause.String() + " has failed"}
	}
	return v.Error
}

func appendOptions(b []byte, v *queue.View) []byte {
	b = endpoint.AppendOptional(b, `,"unique_key":`, v.UniqueKey)
	b = endpoint.AppendOptional(b, `,"debounce_key":`, v.DebounceKey)
	b = endpoint.AppendOptional(b, `,"fairness_key":`, v.FairnessKey)
	if v.ConcurrencyKey != "" {
		b = endpoint.AppendOptional(b, `,"concurrency_key":`, v.ConcurrencyKey)
		b = append(b, `,"concurrency_limit":`...)
		b = strconv.AppendUint(b, uint64(v.ConcurrencyLimit), 10)
	}
	if v.Spec.Pool != "" {
		b = endpoint.AppendOptional(b, `,"pool":`, v.Spec.Pool)
		b = append(b, `,"pool_slots":`...)
		b = strconv.AppendUint(b, uint64(v.Spec.PoolSlots), 10)
	}
	if v.LogLen > 0 {
		b = append(b, `,"log_bytes":`...)
		b = strconv.AppendInt(b, v.LogLen, 10)
	}
	return endpoint.AppendOptional(b, `,"result_digest":`, v.ResultBlob)
}

func appendError(b []byte, e *queue.Error, s *queue.Spec) []byte {
	b = endpoint.AppendString(append(b, `{"type":`...), e.Type)
	b = endpoint.AppendString(append(b, `,"message":`...), e.Message)
	b = endpoint.AppendOptional(b, `,"reason":`, e.Reason.Code)
	if details := e.DetailsJSON(); details != nil {
		b = append(append(b, `,"details":`...), details...)
	}
	if e.ExitCode != 0 {
		b = strconv.AppendInt(append(b, `,"exit_code":`...), int64(e.ExitCode), 10)
	}
	b = endpoint.AppendOptional(b, `,"trace":`, e.Trace)
	if slices.Contains(s.Expected, e.Type) {
		b = append(b, `,"expected":true`...)
	}
	return append(b, '}')
}

func appendUsage(b []byte, u *queue.Usage) []byte {
	b = appendMillis(append(b, `{"wall_ms":`...), u.WallNanos)
	b = appendMillis(append(b, `,"cpu_ms":`...), u.CPUNanos)
	b = strconv.AppendInt(append(b, `,"memory_bytes":`...), u.MemoryBytes, 10)
	return append(b, '}')
}

func appendMillis(b []byte, nanos int64) []byte {
	return strconv.AppendFloat(b, float64(nanos)/1e6, 'f', -1, 64)
}

// AppendDetail appends the fields that only the view of a single task contains.
// It leaves out inputs and results that are blobs.
func AppendDetail(b []byte, d *queue.Detail) []byte {
	p := calltext.Redacted(&d.Payload)
	switch {
	case p.Blob != "":
		b = endpoint.AppendOptional(b, `,"input_digest":`, p.Blob)
	case p.Input != nil:
		b = append(append(b, `,"input":`...), p.Input...)
	default:
		b = append(append(b, `,"args":`...), endpoint.JSONOr(p.Args, "[]")...)
		b = append(append(b, `,"kwargs":`...), endpoint.JSONOr(p.Kwargs, "{}")...)
	}
	if p.Argv != nil {
		b = append(append(b, `,"argv":`...), p.Argv...)
	}
	b = appendProgramOptions(b, p)
	b = appendArtifacts(b, &d.Artifacts)
	if p.Labels != nil {
		b = append(append(b, `,"labels":`...), p.Labels...)
	}
	if p.Redact != nil {
		b = append(append(b, `,"redact":`...), p.Redact...)
	}
	if p.Headers != nil {
		b = append(append(b, `,"headers":`...), p.Headers...)
		b = endpoint.AppendOptional(b, `,"trace_id":`, tracing.FromHeaders(p.Headers).TraceID())
	}
	if d.Progress != nil {
		b = append(append(b, `,"progress":`...), d.Progress...)
	}
	if d.History != nil {
		b = appendHistory(append(b, `,"history":`...), d.History)
	}
	if len(d.Attempts) > 0 {
		b = append(b, `,"attempts":[`...)
		for i := range d.Attempts {
			if i > 0 {
				b = append(b, ',')
			}
			b = appendAttempt(b, &d.Attempts[i], &d.Spec)
		}
		b = append(b, ']')
	}
	if d.ResultBlob == "" {
		b = append(append(b, `,"result":`...), endpoint.JSONOr(d.Result, "null")...)
	}
	return b
}

func appendAttempt(b []byte, a *queue.Attempt, s *queue.Spec) []byte {
	b = strconv.AppendUint(append(b, `{"number":`...), uint64(a.Number), 10)
	b = endpoint.AppendOptional(b, `,"worker":`, a.Worker)
	if a.StartedAt != 0 {
		b = endpoint.AppendTime(append(b, `,"started_at":`...), a.StartedAt)
	}
	if a.FinishedAt != 0 {
		b = endpoint.AppendTime(append(b, `,"finished_at":`...), a.FinishedAt)
	}
	if a.Error != nil {
		b = appendError(append(b, `,"error":`...), a.Error, s)
	}
	b = appendUsage(append(b, `,"usage":`...), &a.Usage)
	if a.LogLen > 0 {
		b = strconv.AppendInt(append(b, `,"log_bytes":`...), a.LogLen, 10)
	}
	if a.Progress != nil {
		b = append(append(b, `,"progress":`...), a.Progress...)
	}
	return append(b, '}')
}

// argumentsOf returns the arguments of a task for people.
func (h *Handlers) argumentsOf(s *queue.Spec, p *queue.Payload) string {
	if s.IsNode() {
		return ""
	}
	return calltext.Short(p, h.submitter.Parameters(s))
}

// AppendRow appends a task as lists show it.
func (h *Handlers) AppendRow(b []byte, v *queue.View) []byte {
	p := h.backend.KnownArguments(v.ID)
	return append(endpoint.AppendOptional(AppendView(b, v), `,"arguments":`, h.argumentsOf(&v.Spec, &p)), '}')
}

// sendTask returns a task. It streams blobs from the disk into the answer.
func (h *Handlers) sendTask(req *endpoint.Request, status int, d *queue.Detail) error {
	b := AppendDetail(AppendView(make([]byte, 0, 1024+len(d.Result)+len(d.Payload.Input)+len(d.Payload.Args)), &d.View), d)
	b = endpoint.AppendOptional(b, `,"arguments":`, h.argumentsOf(&d.Spec, &d.Payload))
	if names := h.submitter.Parameters(&d.Spec).Positional(); len(names) > 0 && len(queue.ListElements(d.Payload.Args)) > 0 {
		list, _ := json.Marshal(names) // strings always encode
		b = append(append(b, `,"arg_names":`...), list...)
	}
	b = endpoint.AppendOptional(b, `,"trace_url":`, req.TraceURL(tracing.FromHeaders(d.Payload.Headers)))
	if d.State == queue.Failure && !d.Run.IsZero() {
		if n, ok, err := h.backend.NodeOf(d.ID); err != nil {
			return err
		} else if ok {
			b = endpoint.AppendOptional(endpoint.AppendOptional(b, `,"workflow_run":`, n.Run.String()), `,"node":`, n.Node)
		}
	}
	shown := d.Payload.Blob
	if d.Payload.Redact != nil {
		shown = ""
	}
	if shown == "" && d.ResultBlob == "" {
		return req.SendRaw(status, append(b, '}'))
	}
	v := &blobJSON{head: b}
	var err error
	if d.Payload.Args != nil {
		// The blob is {"args": …, "kwargs": …}. Its members become members of
		// the task.
		err = v.add(req.Context, h.backend, ",", shown, 1)
	} else {
		err = v.add(req.Context, h.backend, `,"input":`, shown, 0)
	}
	if err == nil {
		err = v.add(req.Context, h.backend, `,"result":`, d.ResultBlob, 0)
	}
	if err != nil {
		v.close()
		return err
	}
	return v.send(req, status)
}

// blobJSON is a JSON text that contains blobs.
type blobJSON struct {
	head  []byte
	parts []io.Reader
	files []io.Closer
	size  int64
}

// add appends a blob with a name before it. It leaves out trim bytes at both
// ends of the blob.
func (v *blobJSON) add(ctx context.Context, blobs Backend, name, digest string, trim int64) error {
	if digest == "" {
		return nil
	}
	f, size, err := blobs.Open(ctx, digest)
	if errors.Is(err, endpoint.ErrNotFound) {
		return nil // the answer contains only the digest
	}
	if err != nil {
		return err
	}
	v.files = append(v.files, f)
	if _, err := io.CopyN(io.Discard, f, trim); err != nil {
		return fmt.Errorf("read blob %s: %w", digest, err)
	}
	v.head = append(v.head, name...)
	v.parts = append(v.parts, bytes.NewReader(v.head), io.LimitReader(f, size-2*trim))
	v.size += int64(len(v.head)) + size - 2*trim
	v.head = nil
	return nil
}

func (v *blobJSON) send(req *endpoint.Request, status int) error {
	v.head = append(v.head, '}')
	v.parts = append(v.parts, bytes.NewReader(v.head))
	v.size += int64(len(v.head))
	return req.SendStream(status, "application/json", io.MultiReader(v.parts...), v.size, v.close)
}

func (v *blobJSON) close() {
	for _, f := range v.files {
		_ = f.Close() // errors do not matter after reading
	}
}

// WhoEnded returns the worker of a task, or the person who answered an approval. The state
// machine stores both in the same field.
func WhoEnded(v *queue.View) (worker, person string) {
	if v.Spec.IsNode() && v.Spec.Task == approveTask {
		return "", v.Worker
	}
	return v.Worker, ""
}

// approveTask is the task of a node that waits for a person.
const approveTask = "approve"
