package workflows

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

const (
	// maxTicks limits the ticks of a backfill, because its runs wait in memory.
	MaxTicks = 50_000
	// usualRuns is the default of max_active_runs: how many runs of a backfill
	// may be active at the same time.
	UsualRuns = 10
	// clockSlack allows for different clocks of the servers. A run may seem to
	// be this much older than its backfill.
	clockSlack = time.Minute
	// ticksShown limits the ticks in the response of a dry run.
	ticksShown = 1000
)

// startBackfill starts runs of a workflow for ticks in the past. It stores a
// document, and the leader starts the runs that the document describes.
func (h *Handlers) startBackfill(req *endpoint.Request) error {
	var in wire.BackfillStart
	if err := req.Decode(&in); err != nil {
		return err
	}
	b, rule, err := h.backfillOf(req.Namespace, req.Name, &in)
	if err != nil {
		return err
	}
	ran, err := h.backend.RunStates(b.Namespace, b.Workflow)
	if err != nil {
		return err
	}
	if at, ok := b.Overlaps(rule, ran); ok {
		return refusal.New(wire.CodeConflict, "workflow %q has a run for %s, which is not a tick of its current schedule, so the backfill could repeat "+
			`its work: leave out that date, or set reprocess to "completed" after the run has ended`, b.Workflow, at.Format(time.RFC3339))
	}
	if err := checkExpired(h.submitter, b, rule, ran); err != nil {
		return err
	}
	if in.DryRun {
		return dryBackfill(req, b, rule, ran)
	}
	body, err := json.Marshal(b)
	if err != nil {
		return err
	}
	id := backfillID(req.Namespace, req.Idempotency)
	var displaced []string
	if _, repeated := h.backend.Document(command.KindBackfill, "", id.String(), 0); !repeated {
		if displaced, err = h.admitBackfill(b); err != nil {
			return err
		}
	}
	idem := req.Idempotency.In("backfills/" + id.String()) // the document has no namespace, but its id depends on it
	r, index, err := req.Propose(&command.PutDocument{Kind: command.KindBackfill, Name: id.String(), Body: body, Idem: idem,
		Attributes: command.Attributes{Owner: req.Namespace}})
	if err != nil {
		return err
	}
	h.deleteBackfills(req, displaced)
	req.CatchUp(index)
	req.MarkReplayed(r.Replayed)
	return h.sendBackfill(req, http.StatusAccepted, req.Namespace, id)
}

// checkExpired refuses a backfill that is to skip earlier runs, if those may have expired.
func checkExpired(s *submit.Submitter, b *calendar.Backfill, rule calendar.Schedule, ran map[int64]workflow.RunState) error {
	d, err := s.FindWorkflow(b.Namespace, b.Workflow, 0)
	if err != nil || d.Workflow == nil || b.Reprocess == calendar.ReprocessCompleted {
		return err
	}
	first, _ := s.FindWorkflow(b.Namespace, b.Workflow, 1) // if it is gone, the workflow can have any age
	known := b.CreatedAt.Add(-time.Duration(d.Workflow.TTL))
	unknown := func(t time.Time) bool { return t.Before(known) && ran[t.UnixNano()] == 0 }
	if first.CreatedAt < known.UnixNano() && slices.ContainsFunc(b.Next(rule, b.Ticks), unknown) {
		return refusal.New(wire.CodeConflict, "runs of workflow %q before %s may have expired (run_ttl), so the backfill could repeat their work: "+
			`start later, or set reprocess to "completed" for the dates that must run`, b.Workflow, known.Format(time.RFC3339))
	}
	return nil
}

// backfillID returns the same id for a request that is repeated with its
// idempotency key.
func backfillID(namespace string, idem *command.Idempotency) queue.ID {
	id := submit.NewID()
	if idem != nil {
		sum := sha256.Sum256([]byte(namespace + "\x00" + idem.Route + "\x00" + idem.Key))
		copy(id[:], sum[:])
		id[6], id[8] = id[6]&0x0f|0x80, id[8]&0x3f|0x80 // a UUIDv8
	}
	return id
}

// backfillOf checks the request.
func (h *Handlers) backfillOf(namespace, name string, in *wire.BackfillStart) (*calendar.Backfill, calendar.Schedule, error) {
	var rule calendar.Schedule
	d, err := h.submitter.FindWorkflow(namespace, name, 0)
	if err != nil {
		return nil, rule, err
	}
	v, ok := h.backend.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name})
	if !ok || !submit.BelongsToWorkflow(&v) {
		return nil, rule, refusal.New(wire.CodeConflict,
			"workflow %q has no schedule, so there is nothing to backfill: add a schedule, or start runs with a logical_date", name)
	}
	rule, when, ok := submit.RuleOf(&v)
	if !ok || len(v.NextTickRun) > 0 {
		return nil, rule, refusal.New(wire.CodeConflict,
			"cannot backfill workflow %q: a task computes its schedule, so past ticks are unknown. Start runs with a logical_date instead", name)
	}
	b := &calendar.Backfill{Namespace: namespace, Workflow: name, Schedule: v.Name, Rule: when.Rule, Start: in.Start.InZone(rule.Zone()).UTC(),
		End:       endOf(in.End, rule.Zone()),
		Reprocess: cmp.Or(in.Reprocess, calendar.ReprocessNone), MaxRuns: uint32(cmp.Or(in.MaxActiveRuns, UsualRuns)), CreatedAt: time.Now().UTC()}
	switch {
	case in.Start.IsZero() || in.End.IsZero():
		return nil, rule, endpoint.FieldError("start", "set both start and end")
	case b.End.Before(b.Start):
		return nil, rule, endpoint.FieldError("end", "must not be before start, "+in.Start.String())
	case b.Start.After(b.CreatedAt):
		return nil, rule, endpoint.FieldError("start", "is in the future: choose a past time, or start one run with a logical_date")
	case !slices.Contains([]string{calendar.ReprocessNone, calendar.ReprocessFailed, calendar.ReprocessCompleted}, b.Reprocess):
		return nil, rule, endpoint.FieldError("reprocess", `must be "none", "failed" or "completed"`)
	case in.Order != "" && in.Order != "forward" && in.Order != "backward":
		return nil, rule, endpoint.FieldError("order", `must be "forward" or "backward"`)
	case in.MaxActiveRuns < 0 || in.MaxActiveRuns > MaxTicks:
		return nil, rule, endpoint.FieldError("max_active_runs", "must be between 1 and 50000")
	case len(in.Labels) > submit.MaxLabels:
		return nil, rule, endpoint.FieldError("labels", "the limit is 64")
	}
	if b.End.After(b.CreatedAt) { // later ticks have no data yet, and the schedule will run them
		b.End = b.CreatedAt
	}
	// The bounds of the schedule are for future ticks. A backfill has its own.
	b.Backward, b.Rule.Start, b.Rule.End = in.Order == "backward", "", ""
	if rule, err = calendar.Parse(b.Rule); err != nil {
		return nil, rule, err
	}
	ticks, more := rule.Missed(b.Start.Add(-1), b.End, MaxTicks)
	switch {
	case more:
		return nil, rule, refusal.New(wire.CodeTooLarge, "the schedule has more than %d ticks between start and end: split the time into several backfills",
			MaxTicks)
	case len(ticks) == 0:
		return nil, rule, endpoint.FieldError("start", "the schedule has no past ticks between start and end")
	}
	b.Ticks = len(ticks)
	if b.Backward {
		if err := forwardOnly(&d); err != nil {
			return nil, rule, err
		}
	}
	b.Meta, err = submit.BackfillMeta(&d, in)
	return b, rule, err
}

// endOf returns the last moment of a backfill. A date alone includes the whole
// day.
func endOf(end wire.Time, zone *time.Location) time.Time {
	at := end.InZone(zone)
	if end.IsDate() {
		at = at.AddDate(0, 0, 1).Add(-1)
	}
	return at.UTC()
}

// forwardOnly returns an error if runs of the workflow depend on the run
// before. A backfill cannot start such runs in reverse order.
func forwardOnly(d *command.Document) error {
	doc, err := submit.ReadWorkflow(d)
	if err != nil {
		return err
	}
	looks, err := doc.DependsOnPast()
	if looks {
		err = endpoint.FieldError("order", `cannot be "backward" because workflow `+d.Name+` has steps with depends_on_past: use "forward"`)
	}
	return err
}

// dryBackfill lists the ticks that would have a run.
func dryBackfill(req *endpoint.Request, b *calendar.Backfill, rule calendar.Schedule, ran map[int64]workflow.RunState) error {
	out := backfillWire("", b, nil)
	out.State = ""
	for _, t := range b.Next(rule, b.Ticks) {
		if b.Skips(ran[t.UnixNano()]) {
			out.Skipped++
		} else if len(out.LogicalDates) < ticksShown {
			out.LogicalDates = append(out.LogicalDates, wire.Time{Time: t.UTC()})
		}
	}
	return req.Send(http.StatusOK, &out)
}

func backfillWire(id string, b *calendar.Backfill, runs map[workflow.RunState]int) wire.Backfill {
	w := wire.Backfill{ID: id, Workflow: b.Workflow, State: workflow.Running.String(), Paused: b.Paused, Start: wire.Time{Time: b.Start.UTC()},
		End:       wire.Time{Time: b.End.UTC()},
		Reprocess: b.Reprocess, Order: "forward", MaxActiveRuns: int(b.MaxRuns), Ticks: b.Ticks, Skipped: b.Skipped, Refused: b.Refused, Error: b.Fault,
		CreatedAt: wire.Time{Time: b.CreatedAt.UTC()},
		Runs: wire.BackfillRuns{Queued: runs[workflow.Queued], Running: runs[workflow.Running], Success: runs[workflow.Success], Failed: runs[workflow.Failed],
			Cancelled: runs[workflow.Cancelled]}}
	if b.Backward {
		w.Order = "backward"
	}
	switch {
	case b.Cancelled:
		w.State = workflow.Cancelled.String()
	case !b.Done() || w.Runs.Queued+w.Runs.Running > 0:
	case w.Runs.Failed+b.Refused > 0:
		w.State = workflow.Failed.String()
	default:
		w.State = workflow.Success.String()
	}
	return w
}

// backfills returns all backfills of a namespace, newest first.
func (h *Handlers) backfills(namespace string) (all []calendar.Backfill, ids []string) {
	type named struct {
		calendar.Backfill
		id string
	}
	var list []named
	for after := ""; ; {
		docs := h.backend.Documents(command.KindBackfill, "", after, 1000)
		for i := range docs {
			after = docs[i].Name
			b := named{id: docs[i].Name}
			if json.Unmarshal(docs[i].Body, &b.Backfill) == nil && b.Namespace == namespace {
				list = append(list, b)
			}
		}
		if len(docs) < 1000 {
			break
		}
	}
	slices.SortFunc(list, func(a, b named) int { return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), cmp.Compare(b.id, a.id)) })
	for i := range list {
		all, ids = append(all, list[i].Backfill), append(ids, list[i].id)
	}
	return all, ids
}

// localBackfill returns a backfill from the state that this node has applied.
func (h *Handlers) localBackfill(namespace string, id queue.ID) (b calendar.Backfill, version uint32, err error) {
	d, ok := h.backend.Document(command.KindBackfill, "", id.String(), 0)
	if ok {
		err = json.Unmarshal(d.Body, &b)
	}
	if err == nil && (!ok || b.Namespace != namespace) {
		err = refusal.New(wire.CodeNotFound, "no backfill %s in namespace %q", id, namespace)
	}
	return b, d.Version, err
}

func (h *Handlers) sendBackfill(req *endpoint.Request, status int, namespace string, id queue.ID) error {
	b, _, err := h.localBackfill(namespace, id)
	if err != nil {
		return err
	}
	runs, err := h.backend.CountBackfillRuns(namespace, b.CreatedAt.Add(-clockSlack).UnixNano())
	if err != nil {
		return err
	}
	out := backfillWire(id.String(), &b, runs[id.String()])
	return req.Send(status, &out)
}

// controlBackfill pauses, resumes or cancels a backfill. The document controls
// the runs that have not started. The run queues control the others.
func (h *Handlers) controlBackfill(req *endpoint.Request, do command.RunAction) error {
	_, err := req.Update(command.KindBackfill, func() (command.Command, error) {
		b, version, err := h.localBackfill(req.Namespace, req.ID)
		if err != nil {
			return nil, err
		}
		if _, repeated := req.Earlier(); b.Cancelled && !repeated {
			return nil, refusal.New(wire.CodeAlreadyEnded, "backfill %s is already cancelled", req.ID)
		}
		b.Paused = do == command.ActionPause
		b.Cancelled = do == command.ActionCancel
		body, err := json.Marshal(&b)
		return &command.ControlWorkflowRuns{
			Namespace: req.Namespace, Workflow: b.Workflow, Backfill: req.ID.String(), Action: do, Idem: req.Idempotency,
			Document: &command.PutDocument{Kind: command.KindBackfill, Name: req.ID.String(), Body: body, IfVersion: version},
		}, err
	})
	if err != nil {
		return err
	}
	return h.sendBackfill(req, http.StatusOK, req.Namespace, req.ID)
}

func (h *Handlers) pauseBackfill(req *endpoint.Request) error {
	return h.controlBackfill(req, command.ActionPause)
}

func (h *Handlers) resumeBackfill(req *endpoint.Request) error {
	return h.controlBackfill(req, command.ActionResume)
}

func (h *Handlers) cancelBackfill(req *endpoint.Request) error {
	return h.controlBackfill(req, command.ActionCancel)
}

// getBackfill returns a backfill.
func (h *Handlers) getBackfill(req *endpoint.Request) error {
	return h.sendBackfill(req, http.StatusOK, req.Namespace, req.ID)
}

// listBackfills returns the backfills of a namespace, newest first.
func (h *Handlers) listBackfills(req *endpoint.Request) error {
	all, ids := h.backfills(req.Namespace)
	from := slices.Index(ids, req.After) + 1
	to := min(from+req.Limit, len(all))
	if from == to {
		return endpoint.SendPage[wire.Backfill](req, nil, "")
	}
	runs, err := h.backend.CountBackfillRuns(req.Namespace, all[to-1].CreatedAt.Add(-clockSlack).UnixNano())
	if err != nil {
		return err
	}
	var items []wire.Backfill
	for i := from; i < to; i++ {
		items = append(items, backfillWire(ids[i], &all[i], runs[ids[i]]))
	}
	last := ""
	if to < len(all) {
		last = ids[to-1]
	}
	return endpoint.SendPage(req, items, last)
}
