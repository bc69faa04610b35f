package definition

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// programOption is an option of a call whose strings can contain expressions.
type programOption struct {
	name  string
	value any              // points to the field of the call
	late  *json.RawMessage // where the leader finds its template
}

func programOptionsOf(c *wire.Call, late *dag.Arguments) []programOption {
	return []programOption{
		{"argv", &c.Argv, &late.Argv},
		{"files", &c.Files, &late.Files},
		{"outputs", &c.Outputs, &late.Outputs},
		{"env", &c.Env, &late.Env},
	}
}

// template returns the option as JSON, or nil if it has no expression.
func (o programOption) template() json.RawMessage {
	text, _ := json.Marshal(o.value) // strings always encode
	if !bytes.Contains(text, []byte("${")) {
		return nil
	}
	return text
}

// programOptions moves the options with expressions from the node's call to late, where the leader evaluates them.
func (r *reader) programOptions(late *dag.Arguments) error {
	c := &r.s.Call
	if err := checkFileNames(c); err != nil {
		return err
	}
	files := c.Files
	for _, option := range programOptionsOf(c, late) {
		value := option.template()
		if value == nil {
			continue
		}
		t, err := r.template(option.name, value)
		if err != nil {
			return err
		}
		c.Unset([]string{option.name})
		if t.plain == nil {
			*option.late = value
			r.s.Rendered = true
			r.rules().Call = late
		} else if err := json.Unmarshal(t.plain, option.value); err != nil {
			return wrong(option.name, "must contain only strings")
		}
	}
	if late.Files != nil {
		r.s.Files = constantFiles(files)
	}
	return nil
}

// checkFileNames checks what is known about the files of a call before its expressions are evaluated.
func checkFileNames(c *wire.Call) error {
	for _, f := range queue.SortedFiles(c.Files) {
		switch err := queue.CheckFileName(f.Name); {
		case strings.Contains(f.Name, "${"):
			return wrong("files", fmt.Sprintf(`the name %.80q contains an expression: to compute names, write ".": "${{NAME: FILE}}"`, f.Name))
		case err != nil && f.Name != ".": // an expression can return all files for /tmp
			return wrong("files", err.Error())
		case f.Name == queue.StdinFile && (c.Input != nil || c.Args != nil || c.Kwargs != nil):
			return wrong("files.stdin", "replaces the input of a command: leave out input, args and kwargs, or rename the file")
		}
	}
	return nil
}

// constantFiles returns the files whose source is not an expression.
func constantFiles(files map[string]string) map[string]string {
	constant := maps.Clone(files)
	maps.DeleteFunc(constant, func(_, source string) bool { return strings.Contains(source, "${") })
	return constant
}
