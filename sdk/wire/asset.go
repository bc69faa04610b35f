package wire

import "encoding/json"

// Asset is data that some workflows produce and others wait for, such as a
// table or a file.
type Asset struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	Events      uint64 `json:"events"`           // number of events so far
	LastAt      Time   `json:"last_at,omitzero"` // time of the newest event
	// MadeBy and ReadBy list workflow steps, as "WORKFLOW.STEP", that name the
	// asset as an outlet or inlet. Schedules lists the schedules that its
	// events trigger.
	MadeBy    []string `json:"made_by,omitempty"`
	ReadBy    []string `json:"read_by,omitempty"`
	Schedules []string `json:"schedules,omitempty"`
	// Newest contains the newest events, latest first. Lists omit it.
	Newest []AssetEvent `json:"newest,omitempty"`
}

// AssetEvent is one change of an asset.
type AssetEvent struct {
	Number uint64          `json:"number"` // counted from 1
	At     Time            `json:"at"`
	TaskID string          `json:"task_id,omitempty"` // task of the step that produced the event
	Extra  json.RawMessage `json:"extra,omitempty"`   // data that the sender attached
}

// RunEvent is an asset event that triggered a run.
type RunEvent struct {
	Asset string `json:"asset"`
	RunID string `json:"run_id,omitempty"` // run of the step that produced the event
	AssetEvent
}

// AssetSettings is the body of PUT /v1/assets/{name}.
type AssetSettings struct {
	Description string `json:"description,omitempty"`
}

// AssetEventInput is the body of POST /v1/assets/{name}/events. Any JSON other
// than an object with this one field becomes the value of Extra.
type AssetEventInput struct {
	Extra json.RawMessage `json:"extra,omitempty"` // data for everyone who waits for the asset
}
