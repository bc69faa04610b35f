package windrow

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// JSON encodes a value for a call's Input, Kwargs or Headers. It panics if v
// cannot be encoded, for example if it contains a channel.
func JSON(v any) json.RawMessage {
	b, err := encode(v)
	if err != nil {
		panic("windrow: cannot encode as JSON: " + err.Error())
	}
	return b
}

// encode works like json.Marshal but does not escape <, > and &. The text never
// becomes part of an HTML page, and guests should read what was written.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Args encodes positional arguments for a call's Args. It panics as [JSON]
// does.
func Args(values ...any) json.RawMessage {
	if values == nil {
		values = []any{}
	}
	return JSON(values)
}

// After converts a duration for use in a call's options.
func After(d time.Duration) *wire.Duration { return new(wire.Duration(d)) }

// At converts a point in time for use in a call's options.
func At(t time.Time) *wire.Time { return &wire.Time{Time: t} }
