package workflows

import (
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// Every server holds all backfills in memory. These limits apply to a namespace, so
// that it cannot use up those of the cluster. Concurrent requests can exceed them, up to the
// limits of the state machine for settings.
const (
	maxBackfills     = 1000
	maxBackfillBytes = 4 << 20 // of their parameters and labels
)

// admitBackfill refuses a backfill whose runs could not start. It returns the old ones that must make room for it.
func (h *Handlers) admitBackfill(b *calendar.Backfill) (displaced []string, err error) {
	if d, ok := h.backend.Document(command.KindNamespace, "", b.Namespace, 0); ok && d.Attributes.Paused {
		return nil, refusal.New(wire.CodeNamespaceStopped, "namespace %q is stopped and accepts no new work: resume it with: windrow namespace resume %[1]s",
			b.Namespace)
	}
	if int64(b.Ticks)*queue.CountedMeta(b.Meta) > queue.MaxOpenMeta/2 {
		return nil, refusal.New(wire.CodeTooLarge, "the parameters of %d runs have more than %d MiB in total: "+
			"split the time into several backfills, or pass references to large data", b.Ticks, queue.MaxOpenMeta/2>>20)
	}
	return h.displacedBy(b)
}

// displacedBy returns the oldest finished backfills of a namespace, as many as must go for a new one to fit.
func (h *Handlers) displacedBy(b *calendar.Backfill) ([]string, error) {
	all, ids := h.backfills(b.Namespace)
	count, bytes := len(all)+1, len(b.Meta)
	for i := range all {
		bytes += len(all[i].Meta)
	}
	fits := func() bool { return count <= maxBackfills && bytes <= maxBackfillBytes }
	if fits() {
		return nil, nil
	}
	runs, err := h.backend.CountBackfillRuns(b.Namespace, all[len(all)-1].CreatedAt.Add(-clockSlack).UnixNano())
	if err != nil {
		return nil, err
	}
	var finished []string
	for i, id := range slices.Backward(ids) {
		if !all[i].Done() || runs[id][workflow.Queued]+runs[id][workflow.Running] > 0 {
			continue
		}
		finished = append(finished, id)
		count, bytes = count-1, bytes-len(all[i].Meta)
		if fits() {
			return finished, nil
		}
	}
	return nil, refusal.New(wire.CodeConflict, "too many backfills are running: the limit is %d per namespace, with %d MiB of parameters. "+
		"Cancel some, or wait until they end", maxBackfills, maxBackfillBytes>>20)
}

// deleteBackfills deletes displaced backfills. If that fails, the next new one displaces them again.
func (h *Handlers) deleteBackfills(req *endpoint.Request, ids []string) {
	for _, id := range ids {
		if _, _, err := h.backend.Propose(req.Context, &command.DeleteDocument{Kind: command.KindBackfill, Name: id}); err != nil {
			return
		}
	}
}
