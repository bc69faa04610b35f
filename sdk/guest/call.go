package guest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest/internal/scan"
	"github.com/windrow-dev/windrow/sdk/guest/schema"
)

// Call contains the arguments and the context of a task, as the caller wrote
// them.
type Call struct {
	Task    string // name without the module
	ID      string
	Attempt int // number of the attempt, from 1
	Args    []json.RawMessage
	Kwargs  map[string]json.RawMessage
	Input   json.RawMessage // nil if the call has no input
	// Deadline is the time at which the host kills the attempt.
	// Context.Deadline can be earlier, because of the soft time limit.
	Deadline time.Time
	// Memory is the memory limit of the attempt in bytes, or 0 if the host does
	// not report it.
	Memory   int64
	ClientID string // the id that the client chose for the task, or empty
	Queue    string
	Priority int             // from 0 to 9; tasks with 9 run first
	Headers  json.RawMessage // JSON object, or nil
	Labels   map[string]string
	// Root is the id of the first task of the canvas or workflow, and of all that it has
	// started. It can be this task.
	Root string
	// Parent is the id of the task before this one in its canvas or workflow, or of the task
	// that started it. It is empty if there is none.
	Parent  string
	Retries int // number of earlier attempts that ended in a retry
	// Delivery counts the attempts that workers have started, including lost ones.
	Delivery    int
	Redelivered bool // whether a worker was lost while it ran this task
	// Resume contains the results of a wait. It is nil if the task has not
	// waited.
	Resume *Resumed

	kwargs    json.RawMessage
	strict    bool               // refuse unknown properties in the input
	shortArgs [4]json.RawMessage // the memory of short Args
}

// readCall decodes a valid envelope without copying the arguments. If a name occurs
// twice, the last value counts, which is the host's own.
func readCall(envelope []byte) (*Call, error) {
	c := &Call{Attempt: 1, Queue: "default", Priority: 5, Delivery: 1}
	for name, value := range scan.Members(envelope) {
		var err error
		switch name {
		case "task":
			c.Task = scan.String(value)
		case "id":
			c.ID = scan.String(value)
		case "attempt":
			c.Attempt, err = strconv.Atoi(string(value))
		case "deadline":
			c.Deadline, err = time.Parse(time.RFC3339Nano, scan.String(value))
		case "memory":
			c.Memory, err = strconv.ParseInt(string(value), 10, 64)
		case "resume":
			c.Resume, err = readResume(value)
		case "input":
			c.Input = value
		case "args":
			c.Args = c.shortArgs[:0]
			for _, arg := range scan.Elements(value) {
				c.Args = append(c.Args, arg)
			}
		case "kwargs":
			c.kwargs = value
		}
		if err == nil {
			err = c.readOrigin(name, value)
		}
		if err != nil {
			return nil, fmt.Errorf("the %s of the attempt: %w", name, err)
		}
	}
	if c.Root == "" {
		c.Root = cmp.Or(c.ClientID, c.ID)
	}
	for name, value := range scan.Members(c.kwargs) {
		if c.Kwargs == nil {
			c.Kwargs = map[string]json.RawMessage{}
		}
		c.Kwargs[name] = value
	}
	return c, nil
}

// readOrigin decodes a member that says how the task came about.
func (c *Call) readOrigin(name string, value []byte) (err error) {
	switch name {
	case "client_id":
		c.ClientID = scan.String(value)
	case "queue":
		c.Queue = scan.String(value)
	case "priority":
		c.Priority, err = strconv.Atoi(string(value))
	case "headers":
		c.Headers = value
	case "labels":
		for label, text := range scan.Members(value) {
			if c.Labels == nil {
				c.Labels = map[string]string{}
			}
			c.Labels[label] = scan.String(text)
		}
	case "root":
		c.Root = scan.String(value)
	case "parent":
		c.Parent = scan.String(value)
	case "retries":
		c.Retries, err = strconv.Atoi(string(value))
	case "delivery":
		c.Delivery, err = strconv.Atoi(string(value))
	case "redelivered":
		c.Redelivered = string(value) == "true"
	}
	return err
}

// arguments converts the arguments of a call to one input, by the rules in the
// comment of the package.
func arguments(c *Call, s *schema.Schema) ([]byte, error) {
	root := s.Root()
	switch {
	case c.Input != nil:
		return c.Input, nil
	case len(root.Args) > 0 && len(c.Args) > 0:
		return named(c, root.Args)
	case len(c.Kwargs) > 0 && len(c.Args) == 0:
		return c.kwargs, nil
	case len(c.Args) == 1 && len(c.Kwargs) == 0:
		return c.Args[0], nil
	case len(c.Args) == 0:
		if slices.Contains(root.Type, "object") {
			return []byte("{}"), nil
		}
		return []byte("null"), nil
	case len(c.Kwargs) > 0:
		return nil, fmt.Errorf(
			"args and kwargs are both set, but this task accepts only one of them: tag a field of its input with arg=N to make it a positional argument")
	}
	return nil, fmt.Errorf("there are %d args, but this task accepts one, or an input", len(c.Args))
}

// named builds an object from positional arguments and kwargs.
func named(c *Call, names []string) ([]byte, error) {
	if len(c.Args) > len(names) {
		return nil, fmt.Errorf("there are %d args, but this task accepts at most %d: %s", len(c.Args), len(names), strings.Join(names, ", "))
	}
	size := len(c.kwargs) + 2
	for i, arg := range c.Args {
		size += len(names[i]) + len(arg) + 8
	}
	b := append(make([]byte, 0, size), '{')
	for i, arg := range c.Args {
		if c.Kwargs[names[i]] != nil {
			return nil, fmt.Errorf("%s is set twice, as argument %d and in kwargs", names[i], i)
		}
		b = member(b, names[i], arg)
	}
	for name, value := range scan.Members(c.kwargs) {
		b = member(b, name, value)
	}
	return append(b, '}'), nil
}

// member appends a member to an unfinished object.
func member(b []byte, name string, value []byte) []byte {
	if b[len(b)-1] != '{' {
		b = append(b, ',')
	}
	if scan.Plain(name) {
		b = append(append(append(b, '"'), name...), '"')
	} else {
		text, _ := encode(name) // encoding a string never fails
		b = append(b, text...)
	}
	return append(append(b, ':'), value...)
}
