package schema

import (
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// allowing removes errors about unknown fields. It returns nil if no other
// error remains.
func allowing(e *jsonschema.ValidationError) *jsonschema.ValidationError {
	switch e.ErrorKind.(type) {
	case *kind.AdditionalProperties:
		return nil
	case *kind.Not:
		return e
	}
	if len(e.Causes) == 0 {
		return e
	}
	// Of several forms, one match is enough. All other causes must disappear.
	anyIsEnough := false
	switch e.ErrorKind.(type) {
	case *kind.AnyOf, *kind.OneOf:
		anyIsEnough = true
	}
	left := *e
	left.Causes = nil
	for _, c := range e.Causes {
		if c = allowing(c); c != nil {
			left.Causes = append(left.Causes, c)
		} else if anyIsEnough {
			return nil
		}
	}
	if len(left.Causes) == 0 {
		return nil
	}
	return &left
}
