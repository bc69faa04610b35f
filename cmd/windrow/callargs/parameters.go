package callargs

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Callable is a task or a workflow with parameters.
type Callable struct {
	name, about string
	params      json.RawMessage // JSON Schema
	Example     string          // a command that runs it
	Module      string          // that declares a task; empty for a workflow
	Task        string          // name of the task within its module
}

// HelpWithParameters lets "--help" after the name of a task or workflow show its
// parameters instead of the flags of the command.
func HelpWithParameters(a *cli.App, cmd *cobra.Command, find func(context.Context, *windrow.Client, string) (*Callable, error)) {
	cmd.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		names := cmd.Flags().Args()
		if len(names) == 0 {
			cmd.Root().HelpFunc()(cmd, args)
			return
		}
		if err := printParameters(a, cmd, names[0], find); err != nil {
			cmd.Root().HelpFunc()(cmd, args)
			a.Remark("Cannot show the parameters of %s: %v", names[0], err)
		}
	})
}

func printParameters(a *cli.App, cmd *cobra.Command, name string, find func(context.Context, *windrow.Client, string) (*Callable, error)) error {
	if err := a.Begin(); err != nil {
		return err
	}
	a.RetryFor = -1
	c, err := a.Connect()
	if err != nil {
		return err
	}
	found, err := find(cmd.Context(), c, name)
	if err != nil {
		return err
	}
	fmt.Fprintln(a.Out, terminal.Clean(found.name))
	if found.about != "" {
		fmt.Fprintln(a.Out, "  "+terminal.Clean(strings.Join(strings.Fields(found.about), " ")))
	}
	fmt.Fprintln(a.Out)
	if t := parameterTable(found.params); len(t.Rows) > 0 {
		if err := t.Write(a.Out, a.Screen); err != nil {
			return err
		}
	} else {
		fmt.Fprintln(a.Out, "No parameters are declared.")
	}
	_, err = fmt.Fprintf(a.Out, "\nExample:\n  %s\n\nFor the flags, see %s.\n", terminal.Clean(found.Example), terminal.Quote(cmd.CommandPath()+" --help"))
	return err
}

// FindTask returns the task that calls name, MODULE.TASK, MODULE or a full name.
func FindTask(ctx context.Context, c *windrow.Client, name string) (*Callable, error) {
	name = cli.FullTaskName(ctx, c, name)
	module, _, _ := strings.Cut(name, ".")
	m, err := c.Modules.Get(ctx, module, 0)
	if err == nil {
		if t := taskOf(m, name); t != nil {
			return t, nil
		}
	}
	for m, err := range c.Modules.List(ctx) { // a full name does not contain its module
		if err != nil {
			return nil, err
		}
		if t := taskOf(&m, name); t != nil {
			return t, nil
		}
	}
	if err == nil {
		err = fmt.Errorf("module %s has no such task", module)
	}
	return nil, err
}

func taskOf(m *wire.Module, name string) *Callable {
	for i := range m.Tasks {
		t := &m.Tasks[i]
		if call := t.CallName(m.Name); call == name || call == name+".main" {
			example := "windrow task run " + call + ExampleFlag("input", t.Params)
			return &Callable{name: call, about: t.Description, params: t.Params, Example: example, Module: m.Name, Task: t.Name}
		}
	}
	return nil
}

// FindWorkflow looks up the parameters of a workflow.
func FindWorkflow(ctx context.Context, c *windrow.Client, name string) (*Callable, error) {
	w, err := c.Workflows.Get(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	var definition struct {
		Params json.RawMessage `json:"params"`
	}
	if err := json.Unmarshal(w.Definition, &definition); err != nil {
		return nil, fmt.Errorf("decode the definition: %w", err)
	}
	example := "windrow workflow run " + w.Name + ExampleFlag("params", definition.Params) + " --wait"
	return &Callable{name: w.Name, about: w.Description, params: definition.Params, Example: example}, nil
}

// parameterTable lists the parameters that a JSON Schema declares, positional ones
// first and in their order.
func parameterTable(params json.RawMessage) *terminal.Table {
	t := terminal.NewTable("PARAMETER", "TYPE", "DEFAULT", "DESCRIPTION")
	var s inputSchema
	if json.Unmarshal(params, &s) != nil { // a task can declare no parameters
		return t
	}
	names := slices.Concat(s.Positional, s.Required, slices.Sorted(maps.Keys(s.Properties)))
	seen := map[string]bool{}
	for _, name := range names {
		p, known := s.Properties[name]
		if seen[name] || !known && !slices.Contains(s.Required, name) {
			continue
		}
		seen[name] = true
		if p == nil {
			p = &inputSchema{}
		}
		value := string(p.Default)
		if slices.Contains(s.Required, name) {
			value = "required"
		}
		t.Row(name, p.typeText(s.Defs, 0), value, p.Description)
	}
	return t
}

// typeText describes the type of a parameter in a few words.
func (s *inputSchema) typeText(defs map[string]*inputSchema, depth int) string {
	if s == nil || depth > maxExampleDepth {
		return "any"
	}
	var choices []string
	switch name, isRef := strings.CutPrefix(s.Ref, "#/$defs/"); {
	case isRef:
		return defs[name].typeText(defs, depth+1)
	case len(s.Enum) > 0:
		for _, v := range s.Enum {
			choices = append(choices, string(v))
		}
	case len(s.AnyOf) > 0:
		for _, v := range s.AnyOf {
			choices = append(choices, v.typeText(defs, depth+1))
		}
	default:
		for _, kind := range s.Type {
			switch {
			case kind == "array" && s.Items != nil:
				kind = "array of " + s.Items.typeText(defs, depth+1)
			case kind == "string" && s.Format != "":
				kind = s.Format
			}
			choices = append(choices, kind)
		}
	}
	if len(choices) == 0 {
		return "any"
	}
	return strings.Join(choices, " | ")
}
