package wire

import (
	"encoding/json"
	"reflect"
)

// Schedule is the state of a schedule, as GET /v1/schedules/{name} returns it.
type Schedule struct {
	Name    string `json:"name"`
	Version uint32 `json:"version"` // version of the definition; 0 in the response to a dry run
	// Definition is the definition from the PUT request in normal form.
	Definition json.RawMessage `json:"definition"`
	Paused     bool            `json:"paused"`
	// NextFires lists the next five ticks, without jitter.
	NextFires []Time `json:"next_fires"`
	LastTick  Time   `json:"last_tick,omitzero"`   // last tick that was processed, with any outcome
	LastRun   string `json:"last_run,omitempty"`   // id of the last run that was started
	Buffered  Time   `json:"buffered,omitzero"`    // tick that waits for the end of another run
	Fired     uint64 `json:"fired"`                // runs started by ticks or manually
	Skipped   uint64 `json:"skipped"`              // ticks skipped because of the overlap policy
	Missed    uint64 `json:"missed"`               // ticks missed while the cluster was down and not made up for
	Failed    uint64 `json:"failed"`               // ticks whose run could not start
	LastError string `json:"last_error,omitempty"` // reason for the last of them; cleared by the next successful start
	UpdatedAt Time   `json:"updated_at,omitzero"`  // when this version was created
}

// ScheduleDefinition is the body of PUT /v1/schedules/{name}. One of Cron,
// Every, At, Solar and Next defines the ticks, or Assets triggers runs. The
// schedule runs a call, whose fields are part of this object, or a Canvas.
type ScheduleDefinition struct {
	Cron  string    `json:"cron,omitempty"`
	Days  string    `json:"days,omitempty" enum:"either,both" default:"either"` // how cron combines days of the month and of the week
	Every *Duration `json:"every,omitempty"`
	At    []Time    `json:"at,omitempty" as:"one-or-many"`
	Solar *Solar    `json:"solar,omitempty"`
	// Next is a task that returns the next tick, as an RFC 3339 time or null.
	// Its input is {"schedule", "last_tick", "now"}.
	Next *Call `json:"next,omitempty"`
	// Assets triggers a run when asset events match, alone or in addition to
	// ticks. Only events since the last such run count.
	Assets *AssetRule `json:"assets,omitempty"`

	Timezone string    `json:"timezone,omitempty"` // IANA name; the default is UTC
	Start    *Time     `json:"start,omitempty"`
	End      *Time     `json:"end,omitempty"`
	Jitter   *Duration `json:"jitter,omitempty"`

	Overlap      string    `json:"overlap,omitempty" enum:"allow,skip,buffer,cancel" default:"allow"`
	Misfire      string    `json:"misfire,omitempty" enum:"once,skip,all" default:"once"`
	MisfireGrace *Duration `json:"misfire_grace,omitempty"`
	Catchup      bool      `json:"catchup,omitempty"`
	// StartPaused creates the schedule as paused. It changes no schedule that exists.
	StartPaused bool `json:"start_paused,omitempty"`

	*Call
	Canvas *Canvas `json:"canvas,omitempty"`
	// Workflow runs with Params as its parameters.
	Workflow string          `json:"workflow,omitempty"`
	Params   json.RawMessage `json:"params,omitempty" as:"object"`
}

// Solar is a solar event at a location.
type Solar struct {
	Event     string  `json:"event" wire:"required"` // "sunrise", "sunset", "solar_noon", "dawn_civil" …
	Latitude  float64 `json:"latitude" wire:"required" range:"-90,90"`
	Longitude float64 `json:"longitude" wire:"required" range:"-180,180"`
}

func (*Solar) example() string { return `{"event": "sunset", "latitude": 52.52, "longitude": 13.405}` }

func (*ScheduleDefinition) example() string {
	return `a schedule such as {"every": "15m", "task": "MODULE.TASK"}`
}

// UnmarshalJSON decodes a definition as strictly as [Decode].
func (s *ScheduleDefinition) UnmarshalJSON(b []byte) error { return unmarshal(b, s) }

func (s *ScheduleDefinition) decode(d *decoder) error {
	if err := d.fields(reflect.ValueOf(s).Elem()); err != nil {
		return err
	}
	runsCall := s.Canvas == nil && s.Workflow == ""
	switch {
	case s.Canvas != nil && s.Workflow != "":
		return &FieldError{Field: "workflow", Reason: "cannot be used together with canvas"}
	case s.Params != nil && s.Workflow == "":
		return &FieldError{Field: "params", Reason: "needs a workflow: set workflow, too"}
	case runsCall && (s.Call == nil || s.Task == ""):
		return &FieldError{Field: "task", Reason: `required: set a task as "MODULE.TASK", a canvas or a workflow`}
	case runsCall || s.Call == nil:
		return nil
	}
	return s.dropCall()
}

// dropCall removes the call from a schedule that runs a canvas or a workflow. Its labels move to the canvas, and any
// other field is an error.
func (s *ScheduleDefinition) dropCall() error {
	call := s.Call
	s.Call = nil
	for _, key := range call.SetKeys() {
		if key != "labels" || s.Canvas == nil {
			return &FieldError{Field: key, Reason: "cannot be used together with canvas or workflow: set it in their calls"}
		}
	}
	if len(call.Labels) == 0 {
		return nil
	}
	labels := &s.Canvas.Labels
	if s.Canvas.Call != nil {
		labels = &s.Canvas.Call.Labels
	}
	if len(*labels) > 0 {
		return &FieldError{Field: "labels", Reason: "already set in canvas: set it only once"}
	}
	*labels = call.Labels
	return nil
}

// decodeInWorkflow decodes a workflow's own schedule, which does not say what to run. A string is a cron expression.
func (s *ScheduleDefinition) decodeInWorkflow(d *decoder) error {
	if d.peek() == '"' {
		return d.value(&s.Cron)
	}
	if err := d.fields(reflect.ValueOf(s).Elem()); err != nil {
		return err
	}
	switch ofCall := s.SetKeys(); {
	case len(ofCall) > 0:
		return &FieldError{Field: ofCall[0], Reason: "unknown field in a workflow's schedule: set it in the workflow's steps"}
	case s.Canvas != nil:
		return &FieldError{Field: "canvas", Reason: "not allowed in a workflow's schedule, which always runs the workflow: leave it out"}
	case s.Workflow != "":
		return &FieldError{Field: "workflow", Reason: "set by the workflow that contains the schedule: leave it out"}
	}
	s.Call = nil
	return nil
}
