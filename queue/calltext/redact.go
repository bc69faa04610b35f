package calltext

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/queue"
)

// mask replaces values that readers may not see.
const mask = `"***"`

// Redacted returns the part of a payload that readers may see.
func Redacted(p *queue.Payload) *queue.Payload {
	if p.Redact == nil {
		return p
	}
	shown := *p
	var paths []string
	err := json.Unmarshal(p.Redact, &paths)
	if err != nil {
		shown.Argv, shown.Env = nil, nil
	}
	for _, path := range paths {
		if rest, ok := strings.CutPrefix(path, "argv"); ok {
			shown.Argv = hide(shown.Argv, strings.TrimPrefix(rest, "."), "["+mask+"]")
		}
		if rest, ok := strings.CutPrefix(path, "env"); ok {
			shown.Env = hideVariable(shown.Env, strings.TrimPrefix(rest, "."))
		}
	}
	if err != nil || p.Blob != "" { // too large to search for single values
		shown.Blob = ""
		if p.Blob != "" && p.Args == nil || p.Input != nil {
			shown.Input = []byte(mask)
			return &shown
		}
		shown.Args, shown.Kwargs = []byte("["+mask+"]"), nil
		return &shown
	}
	for _, path := range paths {
		first, rest, _ := strings.Cut(path, ".")
		switch first {
		case "args":
			shown.Args = hide(shown.Args, rest, "["+mask+"]")
		case "kwargs":
			shown.Kwargs = hide(shown.Kwargs, rest, `{`+mask+`:`+mask+`}`)
		case "input":
			shown.Input = hide(shown.Input, rest, mask)
		}
	}
	return &shown
}

// hideVariable masks an environment variable, whose name can contain dots. An empty name masks all.
func hideVariable(encoded []byte, hidden string) []byte {
	var env map[string]json.RawMessage
	if json.Unmarshal(encoded, &env) != nil {
		return nil
	}
	for name := range env { // order: encoding sorts the names
		if hidden == "" || name == hidden {
			env[name] = json.RawMessage(mask)
		}
	}
	encoded, _ = json.Marshal(env) // it was just decoded
	return encoded
}

// hide replaces the value at a path with the mask. An empty path hides
// everything.
func hide(raw []byte, path, whole string) []byte {
	if raw == nil {
		return nil
	}
	if path == "" {
		return []byte(whole)
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return []byte(whole)
	}
	b, err := json.Marshal(hideIn(v, strings.Split(path, ".")))
	if err != nil {
		return []byte(whole)
	}
	return b
}

func hideIn(v any, path []string) any {
	if len(path) == 0 {
		return "***"
	}
	switch v := v.(type) {
	case map[string]any:
		if child, ok := v[path[0]]; ok {
			v[path[0]] = hideIn(child, path[1:])
		}
	case []any:
		if n, err := strconv.Atoi(path[0]); err == nil && n >= 0 && n < len(v) {
			v[n] = hideIn(v[n], path[1:])
		}
	}
	return v
}
