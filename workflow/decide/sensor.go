package decide

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// usualEvery is the default interval of a sensor in nanoseconds.
const usualEvery = int64(time.Minute)

// sensorState is the decision state of a sensor. Turn is the number of the last
// decision that made it wait.
type sensorState struct {
	Turn   uint32          `json:"turn"`
	Sensor sensorCondition `json:"sensor"`
}

// sensorCondition tells people what a sensor waits for. It has the fields of wire.SensorWait.
type sensorCondition struct {
	Workflow  string    `json:"workflow,omitempty"`
	Asset     string    `json:"asset,omitempty"`
	TimeoutAt time.Time `json:"timeout_at,omitzero"`
}

// rested reports whether the sensor's pause has ended, as opposed to its task
// having finished.
func (q *evaluation) rested() bool {
	var l sensorState
	return q.Rules.Poll != nil && json.Unmarshal(q.State, &l) == nil && l.Turn+1 == q.Decisions
}

// poll checks the condition of a sensor.
func (q *evaluation) poll(p *dag.Poll) (*Decision, error) {
	switch {
	case p.Run != nil:
		return q.pollRun(p)
	case p.Asset != "":
		return q.pollAsset(p)
	}
	return q.begin()
}

// suspend lets a sensor wait until its timeout. every is the time in
// nanoseconds until the next check, 0 for none.
func (q *evaluation) suspend(p *dag.Poll, every int64) *Decision {
	condition := sensorCondition{Asset: p.Asset}
	if p.Run != nil {
		condition.Workflow = p.Run.Workflow
	}
	if p.Timeout != 0 {
		condition.TimeoutAt = time.Unix(0, later(q.Since, p.Timeout)).UTC()
	}
	note, _ := json.Marshal(sensorState{q.Decisions, condition}) // these values always encode
	h := &Suspension{DecisionState: note}
	if every > 0 {
		h.Until = later(q.Now, every)
	}
	if p.Timeout == 0 {
		return &Decision{Suspend: h}
	}
	end, over := later(q.Since, p.Timeout), timeoutOutcome(p.Timeout, p.SoftFail, "the condition was not met")
	switch {
	case end <= q.Now:
		return &Decision{Outcome: over}
	case every == 0:
		h.Until, h.OnTimeout = end, over
	default: // check once more at the end
		h.Until = min(h.Until, end)
	}
	return &Decision{Suspend: h}
}

// again lets a sensor check again after its pause.
func (q *evaluation) again(p *dag.Poll) *Decision {
	every := p.Every
	if every <= 0 {
		every = usualEvery
	}
	return q.suspend(p, every)
}

// pollRun checks the run of another workflow. It waits for a run that has not
// ended. If there is no run, or it ended in another state, a matching run may
// still follow, as with Airflow's ExternalTaskSensor.
func (q *evaluation) pollRun(p *dag.Poll) (*Decision, error) {
	r := p.Run
	if q.Run.LogicalDate.IsZero() {
		return nil, fault("sensor.run", "needs a run with the same logical date, but this run has none: set logical_date when you start it")
	}
	wanted := r.States
	if len(wanted) == 0 {
		wanted = []string{workflow.Success.String()}
	}
	other, ok, err := q.Lookup.WorkflowRun(r.Workflow, q.Run.LogicalDate.UnixNano()-r.Before, r.Node, wanted)
	if err != nil {
		return nil, err
	}
	switch {
	case ok && slices.Contains(wanted, other.State):
		return ended([]byte(`"` + other.State + `"`)), nil
	case ok && !other.Ended && r.Node == "":
		a := q.suspend(p, 0)
		if a.Suspend != nil {
			a.Suspend.Wait = append(a.Suspend.Wait, other.Run)
		}
		return a, nil
	}
	a := q.again(p)
	if a.Suspend != nil {
		a.Suspend.Open, a.Suspend.Signal = true, RunSignal(q.Task)
	}
	return a, nil
}

// RunSignal returns the name of the signal for a sensor that waits for a run.
// Users cannot send signals with such names.
func RunSignal(task queue.ID) string { return "run for " + task.String() }

// AssetSignal returns the name of the signal for sensors that wait for an
// asset. Users cannot send signals with such names.
func AssetSignal(name string) string { return "asset " + name }

// EventOf returns the result of a sensor that has found an asset event.
func EventOf(e *workflow.AssetEvent) []byte {
	if e.Extra == nil {
		return []byte("null")
	}
	return e.Extra
}

// pollAsset checks for an event since the run was created. The next event
// arrives as a signal. The sensor also keeps checking, because a signal can be
// lost when the leader changes.
func (q *evaluation) pollAsset(p *dag.Poll) (*Decision, error) {
	e, ok, err := q.Lookup.Asset(p.Asset)
	if err != nil {
		return nil, err
	}
	if ok && e.At > q.Run.CreatedAt {
		return ended(EventOf(&e)), nil
	}
	a := q.again(p)
	if a.Suspend != nil {
		a.Suspend.Open, a.Suspend.Signal = true, AssetSignal(p.Asset)
	}
	return a, nil
}
