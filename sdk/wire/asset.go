package wire

import (
	"bytes"
	"encoding/json"
	"reflect"
)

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

// AssetRule defines which asset events trigger a run: those of one asset, or of
// all or any of its parts. In JSON, an asset is its name, and a plain list
// means All.
type AssetRule struct {
	Asset string      `json:"-"`
	All   []AssetRule `json:"all,omitempty" wire:"alternative" max:"100"`
	Any   []AssetRule `json:"any,omitempty" wire:"alternative" max:"100"`
}

// Limits of a rule.
const (
	maxRuleParts = 100
	maxRuleDepth = 10
)

// MarshalJSON encodes a single asset as its name.
func (r AssetRule) MarshalJSON() ([]byte, error) {
	type plain AssetRule
	if r.Asset != "" {
		b, err := unescaped(r.Asset)
		return bytes.TrimSpace(b), err
	}
	return unescaped(plain(r))
}

// UnmarshalJSON decodes a rule.
func (r *AssetRule) UnmarshalJSON(b []byte) error { return unmarshal(b, r) }

func (AssetRule) example() string { return `an asset's name, {"all": […]} or {"any": […]}` }

func (r *AssetRule) decode(d *decoder) error {
	var err error
	switch d.peek() {
	case '"':
		r.Asset, err = d.string()
		if err == nil && r.Asset == "" {
			return reason("names no asset")
		}
		return err
	case '[':
		all := reflect.ValueOf(&r.All).Elem()
		err = listDecoder(all.Type(), maxRuleParts)(d, all)
	default:
		err = d.fields(reflect.ValueOf(r).Elem())
	}
	if err != nil {
		return err
	}
	if err := exactlyOne(r); err != nil {
		return err
	}
	if len(r.All)+len(r.Any) == 0 {
		return reason("is empty: name at least one asset")
	}
	if r.depth() > maxRuleDepth {
		return reason("is nested deeper than %d levels", maxRuleDepth)
	}
	return nil
}

// depth returns the number of levels of a rule. A single asset has one.
func (r AssetRule) depth() int {
	deepest := 0
	for _, parts := range [][]AssetRule{r.All, r.Any} {
		for i := range parts {
			deepest = max(deepest, parts[i].depth())
		}
	}
	return deepest + 1
}
