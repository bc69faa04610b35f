package wire

import (
	"bytes"
	"reflect"
)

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

func (*AssetRule) example() string { return `an asset's name, {"all": […]} or {"any": […]}` }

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
func (r *AssetRule) depth() int {
	deepest := 0
	for _, parts := range [][]AssetRule{r.All, r.Any} {
		for i := range parts {
			deepest = max(deepest, parts[i].depth())
		}
	}
	return deepest + 1
}
