package wire

import (
	"bytes"
	"encoding/json"
	"strings"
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
	Buffered  Time   `json:"buffered,omitzero"`    // tick that waits for the end of last_run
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
	Days  string    `json:"days,omitempty"` // "either" or "both": how cron combines days of the month and of the week
	Every *Duration `json:"every,omitempty"`
	At    []Time    `json:"at,omitempty"`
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

	Overlap      string    `json:"overlap,omitempty"` // "allow", "skip", "buffer" or "cancel"
	Misfire      string    `json:"misfire,omitempty"` // "once", "skip" or "all"
	MisfireGrace *Duration `json:"misfire_grace,omitempty"`
	Catchup      bool      `json:"catchup,omitempty"`
	// StartPaused creates the schedule as paused. It changes no schedule that exists.
	StartPaused bool `json:"start_paused,omitempty"`

	*Call
	Canvas *Canvas `json:"canvas,omitempty"`
	// Workflow runs with Params as its parameters.
	Workflow string          `json:"workflow,omitempty"`
	Params   json.RawMessage `json:"params,omitempty"`
}

// Solar is a solar event at a location.
type Solar struct {
	Event     string  `json:"event"` // "sunrise", "sunset", "solar_noon", "dawn_civil" …
	Latitude  float64 `json:"latitude"`
	Longitude float64 `json:"longitude"`
}

// scheduleFields lists the fields of a definition that a call does not have.
var scheduleFields = []string{"cron", "days", "every", "at", "solar", "timezone", "start", "end", "jitter", "overlap", "misfire", "misfire_grace",
	"catchup", "start_paused", "canvas", "workflow", "next", "params", "assets"}

// UnmarshalJSON decodes a definition as strictly as a call.
func (d *ScheduleDefinition) UnmarshalJSON(b []byte) error {
	return DecodeSchedule(bytes.Clone(b), d)
}

// DecodeSchedule works like UnmarshalJSON without copying: raw values in the
// call or canvas alias b.
func DecodeSchedule(b []byte, d *ScheduleDefinition) error {
	s := scanner{b: b}
	if err := s.utf8(); err != nil {
		return err
	}
	*d = ScheduleDefinition{}
	if err := s.schedule(d, false); err != nil {
		return err
	}
	return s.end()
}

// schedule decodes a definition. If own is set, it is a workflow's own
// schedule, which does not say what to run.
func (s *scanner) schedule(d *ScheduleDefinition, own bool) error {
	call := &Call{}
	if own {
		call = nil
	}
	seen, err := s.record(`a schedule such as {"every": "15m", "task": "MODULE.TASK"}`,
		scheduleFields, call, func(name string) error { return s.scheduleField(d, name) })
	switch {
	case err != nil:
		return err
	case own:
		return d.validateOwn()
	}
	return d.finish(call, seen)
}

// validateOwn returns an error for fields that a workflow's own schedule cannot
// have.
func (d *ScheduleDefinition) validateOwn() error {
	switch {
	case d.Canvas != nil:
		return &FieldError{Field: "canvas", Reason: "not allowed in a workflow's schedule, which always runs the workflow: leave it out"}
	case d.Workflow != "":
		return &FieldError{Field: "workflow", Reason: "set by the workflow that contains the schedule: leave it out"}
	}
	return nil
}

// finish validates the combination of fields and stores the call if the
// schedule runs one.
func (d *ScheduleDefinition) finish(call *Call, seen uint64) error {
	switch {
	case d.Canvas != nil && d.Workflow != "":
		return &FieldError{Field: "workflow", Reason: "cannot be used together with canvas"}
	case d.Params != nil && d.Workflow == "":
		return &FieldError{Field: "params", Reason: "needs a workflow: set workflow, too"}
	case d.Canvas == nil && d.Workflow == "":
		if call.Task == "" {
			return &FieldError{Field: "task", Reason: `required: set a task as "MODULE.TASK", a canvas or a workflow`}
		}
		d.Call = call
		return nil
	}
	for i, f := range callFields {
		if seen&(1<<i) != 0 && (f != "labels" || d.Workflow != "") {
			return &FieldError{Field: f, Reason: "cannot be used together with canvas or workflow: set it in their calls"}
		}
	}
	if len(call.Labels) == 0 {
		return nil
	}
	labels := &d.Canvas.Labels
	if d.Canvas.Call != nil {
		labels = &d.Canvas.Call.Labels
	}
	if len(*labels) > 0 {
		return &FieldError{Field: "labels", Reason: "already set in canvas: set it only once"}
	}
	*labels = call.Labels
	return nil
}

func (s *scanner) scheduleField(d *ScheduleDefinition, name string) (err error) {
	switch name {
	case "cron":
		d.Cron, err = s.string()
	case "days":
		d.Days, err = s.choice("either", "both")
	case "every":
		d.Every, err = some(s.duration())
	case "at":
		d.At, err = s.times()
	case "solar":
		d.Solar, err = s.solar()
	case "timezone":
		d.Timezone, err = s.string()
	case "start":
		d.Start, err = some(s.time())
	case "end":
		d.End, err = some(s.time())
	case "jitter":
		d.Jitter, err = some(s.duration())
	default:
		err = s.policyField(d, name)
	}
	return err
}

func (s *scanner) policyField(d *ScheduleDefinition, name string) (err error) {
	switch name {
	case "overlap":
		d.Overlap, err = s.choice("allow", "skip", "buffer", "cancel")
	case "misfire":
		d.Misfire, err = s.choice("once", "skip", "all")
	case "misfire_grace":
		d.MisfireGrace, err = some(s.duration())
	case "catchup":
		d.Catchup, err = s.bool()
	case "start_paused":
		d.StartPaused, err = s.bool()
	case "canvas":
		d.Canvas = &Canvas{}
		err = s.canvas(d.Canvas, 1)
	case "workflow":
		d.Workflow, err = s.string()
	case "params":
		d.Params, err = s.object(1)
	case "next":
		d.Next = &Call{}
		err = s.call(d.Next, 1)
	case "assets":
		d.Assets = &AssetRule{}
		err = s.assetRule(d.Assets, 0)
	}
	return err
}

// times decodes a time or a list of times.
func (s *scanner) times() ([]Time, error) {
	if s.peek() != '[' {
		t, err := s.time()
		return []Time{t}, err
	}
	s.i++
	list := []Time{}
	for first := true; ; first = false {
		ok, err := s.element(first)
		if err != nil || !ok {
			return list, err
		}
		t, err := s.time()
		if err != nil {
			return nil, err
		}
		list = append(list, t)
	}
}

func (s *scanner) solar() (*Solar, error) {
	raw, err := s.raw(1)
	if err != nil {
		return nil, err
	}
	if !strings.HasPrefix(string(raw), "{") {
		return nil, reason(`must be {"event": "sunset", "latitude": 52.52, "longitude": 13.405}`)
	}
	v := &Solar{}
	return v, Decode(raw, v)
}
