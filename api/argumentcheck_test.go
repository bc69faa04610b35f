package api_test

import (
	"strings"
	"testing"
)

const addTasks = `[{"name":"free"},{"name":"send","params":{"type":"object","required":["a"],"additionalProperties":false,
	"properties":{"a":{"type":"integer"},"b":{"type":"string"}},"x-windrow-args":["a","b"]}}]`

// The items of a map are arguments, so they are checked at the submission.
func TestItemsAreChecked(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.offer("add", addTasks)
	for canvas, want := range map[string]string{
		`{"map":{"task":{"task":"add.send"},"items":[{"a":1},{"a":2,"b":"x"}]}}`: "",
		`{"map":{"task":{"task":"add.send"},"items":[{"a":1},{"a":"2"}]}}`: "map.items[1]: " +
			"not valid as an argument of add.send: input.a: must be a whole number",
		`{"map":{"task":{"task":"add.send","args":["x"]},"items":[1,2]}}`: "",
		`{"map":{"task":{"task":"add.send","args":[3]},"items":[1]}}`: "map.items[0]: " +
			"not valid as an argument of add.send: args[1]: must be a string",
		`{"map":{"task":{"task":"add.send","kwargs":{"b":"x"}},"items":[1,null]}}`: "map.items[1]: " +
			"not valid as an argument of add.send: args[0]: must be a whole number, not null",
		`{"map":{"task":{"task":"add.send","immutable":true,"args":[7]},"items":["not","given"]}}`: "",
		`{"map":{"task":{"task":"add.send","immutable":true},"items":[1]}}`:                        "map.task.kwargs.a: is required",
		`{"starmap":{"task":{"task":"add.send"},"items":[[1],[2,"x"],[ 3 , "y" ]]}}`:               "",
		`{"starmap":{"task":{"task":"add.send"},"items":[[1],[2,"x",3]]}}`: "starmap.items[1]: " +
			"not valid as an argument of add.send: args: has 3 entries",
		`{"starmap":{"task":{"task":"add.send","args":["x"]},"items":[[1],[]]}}`: "starmap.items[1]: " +
			"not valid as an argument of add.send: args[0]: must be a whole number",
		`{"chain":[{"task":"add.free"},{"chunks":{"task":{"task":"add.send"},"items":[[1],[{}]],"size":1}}]}`: "chain[1].chunks.items[1]: " +
			"not valid as an argument of add.send: args[0]: must be a whole number",
		`{"map":{"task":{"task":"add.free"},"items":[{"a":"any"}]}}`: "",
	} {
		a := b.do("POST", "/v1/canvas", canvas)
		if want == "" {
			a.ok(202, nil)
		} else if p := a.problem(400, "invalid_field"); !strings.Contains(p.Detail, want) {
			t.Errorf("%s: %s", canvas, p.Detail)
		}
	}
	if used := b.memory.Used(); used != 0 {
		t.Errorf("%d bytes of the budget are not given back", used)
	}
}
