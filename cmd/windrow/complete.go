package main

import (
	"context"
	"iter"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// completionTime limits how long the shell waits for suggestions from the
// server.
const completionTime = 800 * time.Millisecond

// completionLimit is the maximum number of suggestions.
const completionLimit = 200

// names returns the possible values of an argument or a flag.
type names func(ctx context.Context, c *windrow.Client) iter.Seq2[string, error]

// complete suggests fixed values for a flag.
func complete(cmd *cobra.Command, flag string, words ...string) {
	err := cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
	if err != nil {
		panic(err) // the flag does not exist, which is a mistake in the program
	}
}

// completeFlag suggests names from the server for a flag.
func (a *app) completeFlag(cmd *cobra.Command, flag string, n names) {
	if err := cmd.RegisterFlagCompletionFunc(flag, a.ask(n)); err != nil {
		panic(err)
	}
}

// completeFirst suggests names from the server for the first argument.
func (a *app) completeFirst(n names) cobra.CompletionFunc {
	ask := a.ask(n)
	return func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return ask(cmd, args, prefix)
	}
}

// ask requests names from the server, once and with a short timeout. After an
// error, it suggests nothing.
func (a *app) ask(n names) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const none = cobra.ShellCompDirectiveNoFileComp
		if a.begin() != nil {
			return nil, none
		}
		a.retryFor = -1
		client, err := a.connect()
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

func moduleNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Modules.List(ctx), func(m wire.Module) []string { return []string{m.Name} })
}

// callNames returns the names of all tasks.
func callNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Modules.List(ctx), func(m wire.Module) []string {
		list := make([]string, len(m.Tasks))
		for i, t := range m.Tasks {
			list[i] = t.CallName(m.Name)
		}
		return list
	})
}

func queueNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Queues.List(ctx), func(q wire.Queue) []string { return []string{q.Name} })
}

func poolNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Pools.List(ctx), func(p wire.Pool) []string { return []string{p.Name} })
}

func namespaceNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Namespaces.List(ctx), func(n wire.Namespace) []string { return []string{n.Name} })
}

// taskIDs returns the short ids of the newest tasks, with their name and state as a
// description.
func taskIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Tasks.List(ctx, windrow.TaskFilter{PageSize: completionLimit}), func(t wire.Task) []string {
		return []string{cobra.CompletionWithDesc(wire.ShortID(t.ID), t.Task+" "+stateName(t.State))}
	})
}

func failedTaskIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Tasks.List(ctx, windrow.TaskFilter{States: []string{wire.StateFailure}, PageSize: completionLimit}), func(t wire.Task) []string {
		return []string{cobra.CompletionWithDesc(wire.ShortID(t.ID), short(clean(t.Task+" "+errorLine(t.Error)), longDescription))}
	})
}

// causes returns the causes of failures, with the task and the error as a description.
func causes(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		o, err := c.Overview(ctx, 0)
		if err != nil {
			yield("", err)
			return
		}
		for _, g := range o.Failures {
			if !yield(cobra.CompletionWithDesc(g.Cause, short(clean(g.Task+" "+errorLine(g.Error)), longDescription)), nil) {
				return
			}
		}
	}
}

// runIDs returns the short ids of the newest runs, with what they run and their
// state as a description.
func runIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Runs.List(ctx, windrow.RunFilter{PageSize: completionLimit}), func(r wire.Run) []string {
		words := strings.Fields(runs(&r) + " " + logicalDate(r.LogicalDate, r.Timezone) + " " + r.State)
		return []string{cobra.CompletionWithDesc(wire.ShortID(r.ID), strings.Join(words, " "))}
	})
}

func backfillIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Backfills.List(ctx), func(b wire.Backfill) []string {
		return []string{cobra.CompletionWithDesc(b.ID, b.Workflow+" "+backfillState(&b))}
	})
}

// completeNode suggests runs for the first argument, the nodes of this run for the
// second, and fixed values for the third.
func (a *app) completeNode(third ...string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		switch len(args) {
		case 0:
			return a.ask(runIDs)(cmd, args, prefix)
		case 1:
			nodes := func(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
				return pick(c.Runs.Tasks(ctx, args[0]), func(n wire.RunTask) []string {
					return []string{cobra.CompletionWithDesc(n.Node, stateName(n.State))}
				})
			}
			return a.ask(nodes)(cmd, args, prefix)
		case 2:
			return third, cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
}

func nodeIDs(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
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

// pick converts a sequence of objects to a sequence of names.
func pick[T any](things iter.Seq2[T, error], names func(T) []string) iter.Seq2[string, error] {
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
