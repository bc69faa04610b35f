// Package calltext shows the arguments of calls to people, without the redacted ones.
package calltext

import (
	"bytes"
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
)

// Limits of a short text and of each argument in it, in bytes.
const (
	maxShort    = 240
	maxArgument = 120
)

// celeryEnvelope is the keyword argument in which Celery's messages carry the rest of a canvas, or
// arguments that are not JSON.
const celeryEnvelope = "__celery__"

// Short returns the arguments as Python writes them, but with JSON values: `customer_id=4711, mode="full"`.
// params names the positional arguments, and can be nil. Long values end with "…".
func Short(p *queue.Payload, params *schema.Schema) string {
	return queue.Clip(format(p, params, maxArgument, true), maxShort)
}

// Whole works like Short, but shortens nothing. Unless named is set, it has only the values.
func Whole(p *queue.Payload, params *schema.Schema, named bool) string {
	return format(p, params, math.MaxInt, named)
}

func format(p *queue.Payload, params *schema.Schema, limit int, named bool) string {
	p = Redacted(p)
	if p.Blob != "" {
		return "…"
	}
	var parts []string
	add := func(name string, value []byte) {
		switch text := valueText(value, limit); {
		case name == celeryEnvelope:
		case name == "" || !named:
			parts = append(parts, text)
		default:
			parts = append(parts, name+"="+text)
		}
	}
	for i, value := range elements(p.Args) {
		name := ""
		if names := params.Positional(); i < len(names) {
			name = names[i]
		}
		add(name, value)
	}
	eachMember(p.Kwargs, add)
	if name, spread := params.Input(p.Input); spread {
		eachMember(p.Input, add)
	} else if p.Input != nil && string(p.Input) != "null" {
		add(name, p.Input)
	}
	for _, value := range elements(p.Argv) {
		add("", value)
	}
	return strings.Join(parts, ", ")
}

func elements(list []byte) (values []json.RawMessage) {
	if len(list) > 0 {
		_ = json.Unmarshal(list, &values) // submissions accept only lists
	}
	return values
}

// eachMember calls take for the members of an object, in their order.
func eachMember(object []byte, take func(name string, value []byte)) {
	if len(object) == 0 {
		return
	}
	d := json.NewDecoder(bytes.NewReader(object))
	if start, _ := d.Token(); start != json.Delim('{') {
		return
	}
	for d.More() {
		var value json.RawMessage
		key, err := d.Token()
		if err != nil || d.Decode(&value) != nil {
			return
		}
		name, _ := key.(string)
		take(name, value)
	}
}

// valueText returns JSON on one line, with letters instead of their escapes.
func valueText(raw []byte, limit int) string {
	var b []byte
	for i := 0; i < len(raw) && len(b) <= limit; i++ {
		switch c := raw[i]; c {
		case ' ', '\t', '\n', '\r':
		case ',', ':':
			b = append(b, c, ' ')
		case '"':
			start := i
			for i++; i < len(raw) && raw[i] != '"'; i++ {
				if raw[i] == '\\' {
					i++
				}
			}
			b = appendString(b, raw[start:min(i+1, len(raw))])
		default:
			b = append(b, c)
		}
	}
	return queue.Clip(string(b), limit)
}

func appendString(b, quoted []byte) []byte {
	var text string
	switch {
	case string(quoted) == mask, string(quoted) == queue.UnknownValue:
		return append(b, quoted[1:len(quoted)-1]...)
	case bytes.IndexByte(quoted, '\\') >= 0 && json.Unmarshal(quoted, &text) == nil:
		return strconv.AppendQuote(b, text)
	}
	return append(b, quoted...)
}
