package decide

import (
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// begin starts the node's own task with its current arguments.
func (q *evaluation) begin() (*Decision, error) {
	if q.Rules.Call == nil && !q.Rules.Summary {
		return &Decision{StartTask: &StartTask{}}, nil
	}
	p := q.Payload
	if c := q.Rules.Call; c != nil {
		made, err := q.arguments("", c, q.values, expr.Scope{})
		if err != nil {
			return nil, err
		}
		replacesBlob := p.Blob != "" && (made.Input != nil || made.Args != nil || made.Kwargs != nil)
		if replacesBlob && made.Input == nil && (made.Args == nil || made.Kwargs == nil) {
			return nil, fault("args", "args and kwargs are larger than 64 KiB in total, and one of them contains an expression: pass a reference to large data")
		}
		if replacesBlob {
			p.Args, p.Blob = nil, ""
		}
		made.ApplyTo(&p)
		hasArguments := p.Input != nil || p.Args != nil || p.Kwargs != nil || p.Blob != "" || q.Rules.Summary
		if hasArguments {
			if err := checkNoStdin("files", made.Files); err != nil {
				return nil, err
			}
		}
	}
	if q.Rules.Summary {
		if err := q.summarize(&p); err != nil {
			return nil, err
		}
	}
	return &Decision{StartTask: &StartTask{Payload: &p}}, nil
}

// arguments renders the argument templates of a call. path is the prefix of
// their fields in error messages.
func (q *evaluation) arguments(path string, c *dag.Arguments, v *expr.Values, s expr.Scope) (out dag.Arguments, err error) {
	for _, x := range [...]struct {
		field string
		text  json.RawMessage
		to    *json.RawMessage
		begin byte
		want  string
		// convert turns the values of the expressions into those of the option. It can be nil.
		convert func(field string, value json.RawMessage) (json.RawMessage, error)
	}{
		{"input", c.Input, &out.Input, 0, "", nil},
		{"args", c.Args, &out.Args, '[', "a list", nil},
		{"kwargs", c.Kwargs, &out.Kwargs, '{', "an object", nil},
		{"argv", c.Argv, &out.Argv, '[', "a list", programArguments},
		{"files", c.Files, &out.Files, '{', "an object", inputFiles},
		{"outputs", c.Outputs, &out.Outputs, '[', "a list", outputNames},
		{"env", c.Env, &out.Env, '{', "an object", environment},
	} {
		if x.text == nil {
			continue
		}
		s.Field = path + x.field
		made, err := q.renderWith(s, x.text, v)
		if err != nil {
			return out, err
		}
		if made != nil && x.begin != 0 && made[0] != x.begin {
			return out, fault(s.Field, "the result is "+clip(made)+"; it must be "+x.want)
		}
		if x.convert != nil {
			made, err = x.convert(s.Field, made)
			if err != nil {
				return out, err
			}
		}
		*x.to = made
	}
	return out, nil
}

// clip shortens values that are quoted in messages.
func clip(b []byte) string {
	if len(b) > 60 {
		return string(b[:60]) + "…"
	}
	return string(b)
}

// summary is the summary of a run that its callbacks receive.
type summary struct {
	Run         queue.ID     `json:"run"`
	Workflow    string       `json:"workflow"`
	State       string       `json:"state"`
	LogicalDate *time.Time   `json:"logical_date"`
	CreatedAt   time.Time    `json:"created_at"`
	Task        *queue.ID    `json:"task,omitempty"` // the task that made it fail
	Error       *queue.Error `json:"error"`
}

// summarize adds the run's summary to a payload, in the place where a signature
// gets the previous result.
func (q *evaluation) summarize(p *queue.Payload) error {
	if p.Input != nil || p.Blob != "" {
		return nil
	}
	r := &q.Run
	s := summary{Run: r.ID, Workflow: r.Workflow, State: r.State.String(), CreatedAt: time.Unix(0, r.CreatedAt).UTC(), Error: r.Error}
	switch q.Rule { // the run itself ends only after its callbacks
	case workflow.RunSucceeded:
		s.State = workflow.Success.String()
	case workflow.RunFailed:
		s.State = workflow.Failed.String()
	default:
	}
	if !r.LogicalDate.IsZero() {
		s.LogicalDate = &r.LogicalDate
	}
	if !r.Cause.IsZero() {
		s.Task = &r.Cause
	}
	b, err := json.Marshal(&s)
	if err != nil {
		return err
	}
	if p.Args == nil && p.Kwargs == nil {
		p.Input = b
		return nil
	}
	var rest []json.RawMessage
	if p.Args != nil {
		if err := json.Unmarshal(p.Args, &rest); err != nil {
			return err
		}
	}
	p.Args, err = json.Marshal(append([]json.RawMessage{b}, rest...))
	return err
}
