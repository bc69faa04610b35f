package worker

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// The cluster must not store the secrets that an attempt has received. The worker masks them in
// texts for people: logs, errors and progress. It never changes data, but refuses it.

// storingCalls contains the host calls whose argument the cluster stores, with its name for people.
var storingCalls = map[int32]string{
	abi.OpKeep: "the checkpoint", abi.OpCommit: "the state", abi.OpEmit: "the asset event", abi.OpStart: "a call of another task",
	abi.OpAPI: "the request", abi.OpTrigger: "the start of a run", abi.OpSetVariable: "the variable",
}

func containsSecret(what string) string {
	return what + " contains the value of a secret, which would be stored in the clear: " +
		"leave it out and let each task read the secret, or change the secret if it is an ordinary word"
}

// performHostCall performs a host call of a job, and remembers the secrets that it returns.
func (w *Worker) performHostCall(ctx context.Context, j *job, q *HostCall) (code int64, data []byte) {
	if q.Op == abi.OpMask {
		return w.learnSecrets(ctx, j, func(known *redact.Exact) (*redact.Exact, error) { return known.WithMasks(q.Data) })
	}
	if what, known := storingCalls[q.Op], j.secrets.Load(); what != "" && known != nil {
		var found bool
		if err := w.accountOf(j).Compute(ctx, func() { found = known.Contains(q.Data) }); err != nil {
			return abi.CodeRefused, []byte(err.Error())
		}
		if found {
			return abi.CodeRefused, []byte(containsSecret(what))
		}
	}
	code, data = w.cfg.HostCalls.HandleHostCall(ctx, q)
	if q.Op == abi.OpSecret && code == 0 {
		if code, message := w.learnSecrets(ctx, j, func(known *redact.Exact) (*redact.Exact, error) { return known.With(string(data)) }); code != 0 {
			return code, message
		}
	}
	return code, data
}

// learnSecrets extends the secrets of a job, and returns the reply for a host call.
func (w *Worker) learnSecrets(ctx context.Context, j *job, extend func(*redact.Exact) (*redact.Exact, error)) (code int64, message []byte) {
	var more *redact.Exact
	var err error
	ended := w.accountOf(j).Compute(ctx, func() { more, err = extend(j.secrets.Load()) })
	if err := cmp.Or(ended, err); err != nil {
		return abi.CodeRefused, []byte(err.Error())
	}
	if more != nil {
		j.secrets.Store(more) // an attempt makes one call at a time
	}
	return 0, nil
}

// addSecrets sets the secrets with which a job starts.
func (j *job) addSecrets(all *redact.Exact, more []string) *fault {
	if len(more) > 0 {
		var err error
		if all, err = all.With(more...); err != nil {
			return &fault{err: unavailable("%v", err)}
		}
	}
	j.secrets.Store(all)
	return nil
}

// unsentLog returns the next part of a job's log for its followers. With secrets, it withholds an
// end in which one can continue.
func (j *job) unsentLog(ended bool) []byte {
	secrets, rest := j.secrets.Load(), j.log[j.logSent:]
	n := len(rest)
	switch span := secrets.Multiline(); {
	case secrets == nil, ended:
	case j.logHasGap: // removeSecrets masks the other side
		n = 0
	case span == 0:
		n = bytes.LastIndexByte(rest, '\n') + 1
	case n < 2*span: // so that no byte is searched more than twice
		n = 0
	default:
		n = bytes.LastIndexByte(rest[:n-span], '\n') + 1
	}
	if n == 0 {
		return nil
	}
	secrets.MaskStart(rest, n)
	j.logHasGap = secrets != nil && !ended && maskGap(secrets, rest)
	j.logSent += n
	return bytes.Clone(rest[:n])
}

// maskGap masks what the truncation of a log may have left of a secret, and reports whether the log is truncated.
func maskGap(secrets *redact.Exact, log []byte) bool {
	start, end, found := host.LogGap(log)
	if found {
		secrets.MaskGap(log, start, end)
	}
	return found
}

// searchResult removes the secrets from what an ended attempt has left.
func (w *Worker) searchResult(j *job, r *host.Result) {
	line := w.turns
	if r.IsLarge() {
		line = w.largeTurns
	}
	_ = line.Do(context.Background(), j.namespace, func() { // it cannot fail with this context
		log, progress, _ := j.unmasked.take()
		w.publish(j, log, progress)
		j.removeSecrets(&r.Outcome)
		w.sendLog(j, true)
	})
}

// removeSecrets removes secrets from the log and the outcome of a job.
func (j *job) removeSecrets(o *queue.Outcome) {
	secrets := j.secrets.Load()
	secrets.Mask(j.log)
	maskGap(secrets, j.log)
	if len(o.Log) <= len(j.log) { // the end alone can start in the middle of a secret
		o.Log = j.log[len(j.log)-len(o.Log):]
	}
	o.Log = bytes.Clone(o.Log)
	secrets.Mask(o.Log)
	if e := o.Error; e != nil {
		e.Message, e.Trace = secrets.Masked(e.Message), secrets.Masked(e.Trace)
		if secrets.Contains([]byte(e.Value)) {
			e.Value = ""
		}
		if !e.IsFromOutside() { // the guest has chosen the type
			e.Type = secrets.Masked(e.Type)
		}
	}
	if secrets.Contains(o.Artifacts.StdoutData) {
		o.Artifacts.DropStdout()
	}
	if what := dataWithSecret(secrets, o); what != "" {
		o.Fail(&queue.Error{Type: queue.ErrInvalidOutput, Message: containsSecret(what)})
		o.Children = slices.DeleteFunc(o.Children, func(c queue.ChildRun) bool { return secrets.Contains(c.Canvas) })
	}
}

// dataWithSecret names the part of an outcome that contains a secret, if there is one.
func dataWithSecret(secrets *redact.Exact, o *queue.Outcome) string {
	switch {
	case secrets.Contains(o.Result):
		return "the result"
	case slices.ContainsFunc(o.Children, func(c queue.ChildRun) bool { return secrets.Contains(c.Canvas) }):
		return storingCalls[abi.OpStart]
	case slices.ContainsFunc(o.State, func(c queue.StateChange) bool { return secrets.Contains(c.Value) || secrets.Contains([]byte(c.Key)) }):
		return storingCalls[abi.OpCommit]
	case o.Defer != nil && secrets.Contains(o.Defer.State):
		return "the state of the waiting task"
	case o.Defer != nil && slices.ContainsFunc(o.Defer.Signals, func(name string) bool { return secrets.Contains([]byte(name)) }):
		return "the name of a signal"
	case o.Defer != nil && o.Defer.Send != nil && (secrets.Contains(o.Defer.Send.Value) || secrets.Contains([]byte(o.Defer.Send.Name))):
		return "a signal"
	}
	return ""
}
