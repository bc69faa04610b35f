package lead

import (
	"context"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// Report implements workerproto.Conn. If a report is too large for one command, it is
// committed in several.
func (c *conn) Report(ctx context.Context, r *workerproto.Report) (workerproto.ReportReply, error) {
	if err := c.failure(); err != nil {
		return workerproto.ReportReply{}, err
	}
	results, later, err := c.t.taskResults(ctx, r.Results)
	if err != nil {
		return workerproto.ReportReply{}, err
	}
	part := reportPart{limit: r.Limit, handBacks: r.HandBacks, moves: c.t.warmth.moves(c.session.id, r.ColdHandBacks)}
	answer := workerproto.ReportReply{Later: later}
	for more := true; more; more = len(results) > 0 {
		part.results, results = split(results)
		a, err := c.report(ctx, &part)
		if err != nil {
			return workerproto.ReportReply{}, err
		}
		answer.Refused = append(answer.Refused, a.Refused...)
		part = reportPart{}
	}
	return answer, nil
}

// reportPart is the part of a report that is committed together.
type reportPart struct {
	limit     workerproto.Limit
	handBacks []queue.AssignmentRef
	moves     []move
	results   []command.TaskResult
}

func (c *conn) report(ctx context.Context, r *reportPart) (workerproto.ReportReply, error) {
	id := c.session.id
	var cmds []command.Command
	if r.limit.Seq > 0 {
		cmds = append(cmds, &command.SetLimit{Session: id, Seq: r.limit.Seq, Running: r.limit.Running, Prefetch: r.limit.Prefetch})
	}
	for _, m := range r.moves {
		cmds = append(cmds, &command.HandBack{Session: id, Items: m.assignments, To: m.to})
	}
	if len(r.handBacks) > 0 {
		cmds = append(cmds, &command.HandBack{Session: id, Items: r.handBacks})
	}
	if len(r.results) > 0 {
		cmds = append(cmds, &command.Complete{Session: id, Results: r.results})
	}
	if len(cmds) == 0 {
		return workerproto.ReportReply{}, nil
	}
	results, err := c.t.cfg.Proposer.Propose(ctx, cmds...)
	if err != nil {
		return workerproto.ReportReply{}, err
	}
	if len(results) != len(cmds) {
		return workerproto.ReportReply{}, fmt.Errorf("%d results for %d commands", len(results), len(cmds))
	}
	a := c.answer(r, cmds, results)
	if last := results[len(results)-1]; len(r.results) > 0 && last.Code == command.CodeIsolated {
		more, err := c.isolateResult(ctx, r.results, last.Detail)
		a.Refused = append(a.Refused, more.Refused...)
		return a, err
	}
	return a, nil
}

// answer lists the refused hand-backs and results. It ignores a refused limit: then the
// session has ended, and the connection ends, too.
func (c *conn) answer(r *reportPart, cmds []command.Command, results []command.Result) workerproto.ReportReply {
	var a workerproto.ReportReply
	for i, cmd := range cmds {
		for _, n := range results[i].Refused {
			switch cmd := cmd.(type) {
			case *command.HandBack:
				a.Refused = append(a.Refused, cmd.Items[n].Fence)
			case *command.Complete:
				a.Refused = append(a.Refused, r.results[n].Fence)
			}
		}
	}
	return a
}

// split returns the first results that fit into one command, and the rest. A single
// result that does not fit becomes a failure, because the worker would report it again
// and again.
func split(results []command.TaskResult) (first, rest []command.TaskResult) {
	count, size := 0, 0
	for i := range results {
		r := &results[i]
		for k := range r.Runs {
			count += runLength(&r.Runs[k])
		}
		count += len(r.Outcome.State) + len(r.Workflows)
		own := r.Size()
		size += own
		if i > 0 && (count > command.MaxSubmit || size > command.MaxCommand) {
			return results[:i], results[i:]
		}
		if own > maxResult {
			return []command.TaskResult{tooLarge(r, own)}, results[1:]
		}
	}
	return results, nil
}

// maxResult leaves space for the other parts of a report.
const maxResult = queue.MaxProposal - queue.CommandSize

// tooLarge returns the failure that replaces a result that is too large for a command.
func tooLarge(r *command.TaskResult, size int) command.TaskResult {
	o := &r.Outcome
	return command.TaskResult{ID: r.ID, Fence: r.Fence, Outcome: queue.Outcome{Usage: o.Usage, Started: o.Started, Finished: o.Finished,
		Error: &queue.Error{Type: queue.ErrOutputTooLarge,
			Message: fmt.Sprintf("the outcome of the attempt is too large: %d KiB, the limit is %d KiB", size>>10, maxResult>>10)}}}
}
