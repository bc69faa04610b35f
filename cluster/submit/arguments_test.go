package submit

import (
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

// Arguments that contain results are checked when their task is assigned.
func TestCheckArguments(t *testing.T) {
	c, s := newTestCluster(t)
	c.module("add", `[{"name":"free"},{"name":"send","params":{"type":"object","required":["a"],"additionalProperties":false,
		"properties":{"a":{"type":"integer"},"b":{"type":"string"}},"x-windrow-args":["a","b"]}}]`)
	check := func(task, input string) error {
		spec := queue.DefaultSpec("default", "add", task)
		return s.CheckArguments(t.Context(), &spec, &queue.Payload{Input: []byte(input)})
	}
	for _, ok := range [][2]string{{"send", `{"a":1}`}, {"send", `{"a":1,"more":2}`}, {"free", `"any"`}, {"none", `1`}} {
		if err := check(ok[0], ok[1]); err != nil {
			t.Errorf("%s: %v", ok, err)
		}
	}
	for input, advice := range map[string]bool{`{"a":null}`: true, `{"a":"null","c":{"d":null}}`: false} {
		if err := check("send", input); err == nil || strings.Contains(err.Error(), "skipped or failed step") != advice {
			t.Errorf("%s: %v", input, err)
		}
	}
	var lasting *queue.PermanentError
	if err := check("send", `{"a":"1"}`); !errors.As(err, &lasting) || lasting.Err.Type != "invalid_arguments" ||
		!strings.Contains(lasting.Err.Message, "input.a: must be a whole number, not a string") {
		t.Errorf("%v", err)
	}
}
