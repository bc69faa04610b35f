package cli

import (
	"context"
	"iter"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// completionTime limits how long the shell waits for suggestions from the
// server.
const completionTime = 800 * time.Millisecond

// completionLimit is the maximum number of suggestions.
const completionLimit = 200

// Names returns the possible values of an argument or a flag.
type Names func(ctx context.Context, c *windrow.Client) iter.Seq2[string, error]

// Complete suggests fixed values for a flag.
func Complete(cmd *cobra.Command, flag string, words ...string) {
	err := cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
	if err != nil {
		panic(err) // the flag does not exist, which is a mistake in the program
	}
}

// CompleteFlag suggests names from the server for a flag.
func (a *App) CompleteFlag(cmd *cobra.Command, flag string, n Names) {
	if err := cmd.RegisterFlagCompletionFunc(flag, a.CompleteAll(n)); err != nil {
		panic(err)
	}
}

// CompleteFirst suggests names from the server for the first argument.
func (a *App) CompleteFirst(n Names) cobra.CompletionFunc {
	ask := a.CompleteAll(n)
	return func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return ask(cmd, args, prefix)
	}
}

// CompleteAll requests names from the server, once and with a short timeout. After an
// error, it suggests nothing.
func (a *App) CompleteAll(n Names) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const none = cobra.ShellCompDirectiveNoFileComp
		if a.Begin() != nil {
			return nil, none
		}
		a.RetryFor = -1
		client, err := a.Connect()
		if err != nil {
			return nil, none
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTime)
		defer cancel()
		var found []cobra.Completion
		for name, err := range n(ctx, client) {
			if err != nil || len(found) == completionLimit {
				break
			}
			if strings.HasPrefix(name, prefix) {
				found = append(found, name)
			}
		}
		return found, none
	}
}

// ModuleNames completes the names of modules.
func ModuleNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Modules.List(ctx), func(m wire.Module) []string { return []string{m.Name} })
}

// CallNames returns the names of all tasks.
func CallNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Modules.List(ctx), func(m wire.Module) []string {
		list := make([]string, len(m.Tasks))
		for i, t := range m.Tasks {
			list[i] = t.CallName(m.Name)
		}
		return list
	})
}

// QueueNames completes the names of queues.
func QueueNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Queues.List(ctx), func(q wire.Queue) []string { return []string{q.Name} })
}

// PoolNames completes the names of pools.
func PoolNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Pools.List(ctx), func(p wire.Pool) []string { return []string{p.Name} })
}

// NamespaceNames completes the names of namespaces.
func NamespaceNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Namespaces.List(ctx), func(n wire.Namespace) []string { return []string{n.Name} })
}

// TaskIDs returns the short ids of the newest tasks, with their name and state as a
// description.
func TaskIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Tasks.List(ctx, windrow.TaskFilter{PageSize: completionLimit}), func(t wire.Task) []string {
		return []string{cobra.CompletionWithDesc(wire.ShortID(t.ID), t.Task+" "+terminal.StateName(t.State))}
	})
}

// FailedTaskIDs completes the ids of failed tasks.
func FailedTaskIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Tasks.List(ctx, windrow.TaskFilter{States: []string{wire.StateFailure}, PageSize: completionLimit}), func(t wire.Task) []string {
		return []string{cobra.CompletionWithDesc(wire.ShortID(t.ID), terminal.Short(terminal.Clean(t.Task+" "+ErrorLine(t.Error)), LongDescription))}
	})
}

// Causes returns the causes of failures, with the task and the error as a description.
func Causes(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		o, err := c.Overview(ctx, 0)
		if err != nil {
			yield("", err)
			return
		}
		for _, g := range o.Failures {
			if !yield(cobra.CompletionWithDesc(g.Cause, terminal.Short(terminal.Clean(g.Task+" "+ErrorLine(g.Error)), LongDescription)), nil) {
				return
			}
		}
	}
}

// RunIDs returns the short ids of the newest runs, with what they run and their
// state as a description.
func RunIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Runs.List(ctx, windrow.RunFilter{PageSize: completionLimit}), func(r wire.Run) []string {
		words := strings.Fields(RunSubject(&r) + " " + LogicalDate(r.LogicalDate, r.Timezone) + " " + r.State)
		return []string{cobra.CompletionWithDesc(wire.ShortID(r.ID), strings.Join(words, " "))}
	})
}

// BackfillIDs completes the ids of backfills.
func BackfillIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Backfills.List(ctx), func(b wire.Backfill) []string {
		return []string{cobra.CompletionWithDesc(b.ID, b.Workflow+" "+BackfillState(&b))}
	})
}

// CompleteNode suggests runs for the first argument, the nodes of this run for the
// second, and fixed values for the third.
func (a *App) CompleteNode(third ...string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		switch len(args) {
		case 0:
			return a.CompleteAll(RunIDs)(cmd, args, prefix)
		case 1:
			nodes := func(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
				return Pick(c.Runs.Tasks(ctx, args[0]), func(n wire.RunTask) []string {
					return []string{cobra.CompletionWithDesc(n.Node, terminal.StateName(n.State))}
				})
			}
			return a.CompleteAll(nodes)(cmd, args, prefix)
		case 2:
			return third, cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
}

// NodeIDs completes the ids of the cluster's nodes.
func NodeIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		cluster, err := c.Cluster.Get(ctx)
		if err != nil {
			yield("", err)
			return
		}
		for _, n := range cluster.Nodes {
			if !yield(cobra.CompletionWithDesc(n.ID, n.State), nil) {
				return
			}
		}
	}
}

// Pick converts a sequence of objects to a sequence of names.
func Pick[T any](things iter.Seq2[T, error], names func(T) []string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for thing, err := range things {
			if err != nil {
				yield("", err)
				return
			}
			for _, name := range names(thing) {
				if !yield(name, nil) {
					return
				}
			}
		}
	}
}

// WorkerNames completes the ids of workers.
func WorkerNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for w, err := range c.Workers.List(ctx) {
			if !yield(w.ID, err) {
				return
			}
		}
	}
}

// WorkflowNames completes the names of workflows.
func WorkflowNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return Pick(c.Workflows.List(ctx), func(w wire.Workflow) []string { return []string{w.Name} })
}
