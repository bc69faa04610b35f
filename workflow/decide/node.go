package decide

import "context"

// Node decides about a node. If the definition or its values contain an error,
// the node fails. Node itself returns an error only for problems that do not
// concern the node.
func Node(ctx context.Context, question *Input, p *Programs) (*Decision, error) {
	q := &evaluation{Input: question, ctx: ctx, programs: p}
	q.open()
	a, err := q.decide()
	if err != nil {
		return faulty(err)
	}
	return a, nil
}

func (q *evaluation) decide() (*Decision, error) {
	if q.ResultReady && !q.rested() {
		return q.evaluateResult()
	}
	for _, c := range [...]struct{ condition, reason string }{
		{q.Rules.Approved, "the approval was rejected"}, {q.Rules.When, "when: " + q.Rules.When + " is false"},
	} {
		if c.condition == "" || q.State != nil {
			continue
		}
		if runs, err := q.holds("when", c.condition); err != nil {
			return nil, err
		} else if !runs {
			return skipped(c.reason), nil
		}
	}
	switch r := &q.Rules; {
	case r.Branch != nil && r.Branch.Choose != "":
		chosen, err := q.eval("branch.choose", r.Branch.Choose)
		if err != nil {
			return nil, err
		}
		return q.choose(ended(chosen))
	case r.Map != nil:
		return q.mapped(r.Map)
	case r.Loop != nil:
		return q.loop(r.Loop)
	case r.Poll != nil:
		return q.poll(r.Poll)
	case r.Wait != nil:
		return q.wait(r.Wait)
	case r.Answer != nil:
		return q.awaitAnswer(r.Answer)
	case r.Workflow != nil:
		return q.workflow(r.Workflow)
	}
	return q.begin()
}

// evaluateResult evaluates the result of the node's own task.
func (q *evaluation) evaluateResult() (*Decision, error) {
	switch r := &q.Rules; {
	case r.Branch != nil:
		return q.choose(same(q.Result))
	case r.Poll != nil:
		none, err := nothing(q.Result)
		if err != nil || !none {
			return same(q.Result), err
		}
		return q.again(r.Poll), nil
	}
	return same(q.Result), nil
}
