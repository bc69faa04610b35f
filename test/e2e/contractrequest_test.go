package e2e

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// request is a request to send.
type request struct {
	path, query url.Values
	header      http.Header
	contentType string
	body        []byte
}

// known returns values that make sense on this node or that keep the test fast,
// for a parameter or field.
func (c *contract) known(op operation, name string) []any {
	switch name {
	case "wait":
		return []any{"1ms", "0.01"}
	case "start", "end":
		if op.id == "post_workflows_name_backfill" { // random times rarely enclose a valid number of past ticks
			return []any{"2020-01-01T00:00:00Z", "2020-01-03T00:00:00Z"}
		}
	case "follow":
		return []any{"false", "0"}
	case "min_index":
		return []any{json.Number("0"), json.Number("1")}
	case "Last-Event-ID", "after":
		return []any{"1-0"}
	case "id":
		if strings.Contains(op.path, "nodes") {
			return []any{"nobody"}
		}
		if id := c.flows.idOf(op); id != "" {
			return []any{id}
		}
		if list := c.idsFor(op); len(list) > 0 {
			return []any{list[c.rand.IntN(len(list))]}
		}
		return []any{c.ids[c.rand.IntN(len(c.ids))]}
	case "node":
		if strings.HasSuffix(op.path, "/answer") {
			return []any{"ask"}
		}
		return []any{"load"}
	case "key":
		if op.id == "get_state_key" {
			return []any{"kept"}
		}
	case "version":
		if strings.HasSuffix(op.path, "/rollback") || strings.HasSuffix(op.path, "/retry") {
			return []any{json.Number("1")}
		}
		if strings.HasSuffix(op.path, "/clear") { // the workflow belongs to no module
			return []any{json.Number("0")}
		}
	case "name":
		if strings.HasSuffix(op.path, "/rollback") {
			return []any{"echo"}
		}
		if name := nameOf(op); name != "" {
			return []any{name}
		}
		if strings.Contains(op.path, "modules") && op.method != "GET" {
			return []any{"other"}
		}
		if strings.Contains(op.path, "webhooks") {
			if op.method == "DELETE" {
				return []any{"hook", "other"}
			}
			return []any{"hook"}
		}
	case "raft_addr", "http_addr":
		return []any{"127.0.0.1:1"}
	case "to":
		return []any{"nobody"}
	case "task":
		if op.id == "post_tasks_revoke" { // do not revoke the tasks of other requests
			return []any{"none.main"}
		}
		return []any{"echo.main", "sleep.main", "echo.none", "none.main"}
	case "idempotency_key", "Idempotency-Key":
		return []any{"a", "b", strconv.Itoa(c.rand.Int())}
	case "unique_key", "fairness_key":
		return []any{"a", strconv.Itoa(c.rand.Int())}
	}
	return nil
}

// idsFor returns the ids for which an operation is most likely to succeed.
func (c *contract) idsFor(op operation) []string {
	switch {
	case strings.HasSuffix(op.path, "/runs/{id}/cancel"):
		return c.runs[1:2] // the first run is paused and resumed
	case strings.HasSuffix(op.path, "/runs/{id}/pause"), strings.HasSuffix(op.path, "/runs/{id}/resume"):
		return c.runs[:1]
	case strings.Contains(op.path, "/runs/"):
		return c.runs
	case strings.Contains(op.path, "/workers/"):
		return []string{c.id}
	case strings.Contains(op.path, "/secrets-keys/"):
		return c.oldKeys()
	case strings.Contains(op.path, "/tokens/"):
		return []string{c.token}
	case op.id == "post_tasks_id_revoke":
		return c.waiting
	case op.id == "post_tasks_id_restart", op.id == "post_tasks_id_signals_name":
		return []string{strings.TrimSuffix(c.runs[0], "0") + "1"} // its task waits for an hour
	case op.id == "post_tasks_id_retry":
		return c.failed
	}
	return nil
}

// oldKeys returns the ids of the keys that encrypt no secrets.
func (c *contract) oldKeys() (ids []string) {
	keys, err := c.node.Client().SecretsKeys.List(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, k := range keys.Keys {
		if k.Secrets == 0 && k.ID != keys.Active {
			ids = append(ids, k.ID)
		}
	}
	return ids
}

// value returns a value that a schema allows.
func (c *contract) value(op operation, name string, schema any, depth int) any {
	if known := c.known(op, name); known != nil {
		return known[c.rand.IntN(len(known))]
	}
	s := c.follow(schema)
	for _, key := range []string{"enum", "examples"} {
		if list, ok := s[key].([]any); ok && (key == "enum" || c.rand.IntN(3) > 0 || s["pattern"] != nil) {
			return list[c.rand.IntN(len(list))]
		}
	}
	if forms, ok := s["anyOf"].([]any); ok {
		return c.value(op, name, forms[c.rand.IntN(len(forms))], depth)
	}
	kind, _ := s["type"].(string)
	if kinds, ok := s["type"].([]any); ok {
		kind = kinds[c.rand.IntN(len(kinds))].(string)
	}
	switch kind {
	case "null":
		return nil
	case "boolean":
		return c.rand.IntN(2) == 0
	case "integer", "number":
		return c.number(s)
	case "string":
		return c.text(s)
	case "array":
		list := []any{}
		for range c.rand.IntN(3) + number(s["minItems"], 0) {
			if depth < 3 {
				list = append(list, c.value(op, "", s["items"], depth+1))
			}
		}
		return list
	case "object":
		return c.object(op, s, depth)
	}
	return []any{nil, true, json.Number("1.5"), "text", []any{}, map[string]any{"a": nil}}[c.rand.IntN(6)]
}

func number(v any, usual int) int {
	if n, ok := v.(json.Number); ok {
		f, _ := n.Float64()
		return int(f)
	}
	return usual
}

func (c *contract) text(s map[string]any) string {
	switch {
	case s["format"] == "uuid":
		return c.ids[c.rand.IntN(len(c.ids))]
	case s["format"] == "date-time":
		return time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	case s["pattern"] == "^sha256:[0-9a-f]{64}$":
		return digest([]byte("kept"))
	case s["pattern"] != nil:
		return "abc"
	}
	return []string{"a", "äöü", "x y", strings.Repeat("z", min(number(s["maxLength"], 300), 300))}[c.rand.IntN(4)]
}

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return "sha256:" + hex.EncodeToString(sum[:])
}

func (c *contract) content(op operation) map[string]any {
	body, _ := op.def["requestBody"].(map[string]any)
	content, _ := body["content"].(map[string]any)
	return content
}

func (c *contract) set(r *request, in, name, value string) {
	switch in {
	case "path":
		r.path.Set(name, value)
	case "query":
		r.query.Set(name, value)
	default:
		r.header.Set(name, value)
	}
}

func plain(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	return string(encode(v))
}

func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}
