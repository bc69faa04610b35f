package dag

import "encoding/json"

// Repeat selects the items of a map that run again after a clear.
type Repeat struct {
	FailedOnly bool     `json:"failed_only,omitempty"` // only items that did not succeed
	Items      []uint32 `json:"items,omitempty"`       // only these items, by index
	// Node limits this selection to one map. If it is empty, the selection applies
	// to all maps.
	Node string `json:"node,omitempty"`
	// Others makes the other maps repeat only items that did not succeed, instead of all.
	Others bool `json:"others,omitempty"`
}

// Of returns the selection for a map. If both results are empty, all items run again.
func (r *Repeat) Of(node string) (failedOnly bool, items []uint32) {
	if r.Node != "" && r.Node != node {
		return r.Others, nil
	}
	return r.FailedOnly, r.Items
}

// cleared is the decision state of a task whose node was cleared, until the
// leader decides about it.
type cleared struct {
	Repeat *Repeat `json:"repeat"`
}

// DecisionState returns the decision state for the new tasks of cleared nodes.
// A nil Repeat repeats all items.
func (r *Repeat) DecisionState() []byte {
	if r == nil {
		return nil
	}
	note, _ := json.Marshal(cleared{r}) // numbers and strings always encode
	return note
}

// ReadRepeat decodes the decision state of a clear. It returns nil for any
// other state.
func ReadRepeat(note []byte) *Repeat {
	var c cleared
	if len(note) == 0 || json.Unmarshal(note, &c) != nil {
		return nil
	}
	return c.Repeat
}
