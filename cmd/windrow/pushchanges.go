package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/queue/schema"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// changeLines lists the effects of an upload, with their details.
func changeLines(changes []wire.ModuleChange) string {
	var lines []string
	for _, c := range changes {
		lines = append(append(lines, c.Change+" "+c.Kind+" "+c.Name), indentLines(c.Details)...)
	}
	return strings.Join(lines, "\n")
}

// warnOfChanges prints the effects of an upload that can surprise its author.
func warnOfChanges(a *app, m *wire.Module) {
	var removed []string
	for _, c := range m.Changes {
		switch details := strings.Join(c.Details, ", "); {
		case c.Change == wire.ChangeMissing:
			a.note(fmt.Sprintf("the %s %s does not exist (%s): create it with windrow %[1]s put %[2]s", c.Kind, c.Name, details))
		case c.Change == wire.ChangeBroken:
			a.note(fmt.Sprintf("the %s %s %s, which this version no longer has: change it, or use windrow rollback %s", c.Kind, c.Name, details, m.Name))
		case c.Change == wire.ChangeRemoved && c.Kind != "task" && !slices.Contains(removed, c.Name):
			removed = append(removed, c.Name)
		}
	}
	if len(removed) > 0 {
		a.note("removed the workflows and schedules that this version no longer has: " + strings.Join(removed, ", "))
	}
}

// showDryRun prints what an upload would change.
func showDryRun(ctx context.Context, a *app, client *windrow.Client, m *wire.Module) error {
	what := m.Name + " would be created"
	current, err := client.Modules.Get(ctx, m.Name, 0)
	switch {
	case windrow.IsNotFound(err):
	case err != nil:
		return err
	case current.Digest == m.Digest:
		what = fmt.Sprintf("%s has the same code as version %d", m.Name, current.Version)
	default:
		what = fmt.Sprintf("%s would replace version %d, whose code differs", m.Name, current.Version)
	}
	for i := range m.Changes {
		if c := &m.Changes[i]; c.Kind == "task" && c.Change != wire.ChangeAdded {
			waiting, err := unfitCalls(ctx, client, m, c.Name)
			if err != nil {
				return err
			}
			c.Details = append(c.Details, waiting...)
		}
	}
	return a.show(m, func(f *fields) {
		f.add("Module", what)
		f.add("Commit", commitText(m.Commit))
		if f.add("Changes", changeLines(m.Changes)); len(m.Changes) == 0 {
			f.add("Changes", "none in signatures, options, workflows and schedules")
		}
	})
}

// maxCheckedCalls limits the waiting calls of one task that a dry run reads.
const maxCheckedCalls = 200

// unfitCalls describes the waiting calls of a task that a new version could not take.
func unfitCalls(ctx context.Context, client *windrow.Client, m *wire.Module, task string) (lines []string, err error) {
	check, err := callCheck(m, task)
	if check == nil {
		return nil, err
	}
	checked, unfit, example := 0, 0, ""
	filter := windrow.TaskFilter{Task: task, States: []string{wire.StatePending, wire.StateRetry, wire.StateDeferred}, PageSize: maxCheckedCalls}
	for listed, err := range client.Tasks.List(ctx, filter) {
		if checked++; checked > maxCheckedCalls {
			lines = append(lines, fmt.Sprintf("only the newest %d waiting calls were checked", maxCheckedCalls))
			break
		}
		var t *wire.Task
		if err == nil {
			t, err = client.Tasks.Get(ctx, listed.ID)
		}
		if err != nil {
			return nil, err
		}
		if reason := check(t); reason != "" {
			unfit, example = unfit+1, t.ID+": "+reason
		}
	}
	if unfit > 0 {
		lines = append(lines, fmt.Sprintf("the new code could not take %s, such as %s", counted(unfit, "waiting call"), example),
			"they keep their version, but a retry of them needs --version")
	}
	return lines, nil
}

// callCheck returns a function that says why a version refuses a call of a task. It is nil if the task accepts all calls.
func callCheck(m *wire.Module, task string) (func(*wire.Task) (reason string), error) {
	i := slices.IndexFunc(m.Tasks, func(t wire.ModuleTask) bool { return t.CallName(m.Name) == task })
	if i < 0 {
		return func(*wire.Task) string { return "the task is gone" }, nil
	}
	if len(m.Tasks[i].Params) == 0 {
		return nil, nil
	}
	params, err := schema.Compile(m.Tasks[i].Params)
	if err != nil {
		return nil, err
	}
	return func(t *wire.Task) string {
		arguments := slices.Concat(t.Args, t.Kwargs, t.Input)
		known := len(arguments) > 0 && !bytes.Contains(arguments, []byte(`"***"`)) // large and redacted ones are not shown
		if err := params.Check(&wire.Call{Args: t.Args, Kwargs: t.Kwargs, Input: t.Input}); err != nil && known {
			return err.Error()
		}
		return ""
	}, nil
}
