package main

import (
	"bufio"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func queueCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "queue",
		Short:   "Inspect, pause, limit and purge queues; manage pools and routes",
		Example: "  windrow queue list\n  windrow queue pause mail",
	})
	cmd.AddCommand(
		queueList(a),
		queueShow(a),
		queueSet(a),
		queuePause(a),
		queueVerb(a, "resume", "Resume a paused queue", "resumed", nil, (*windrow.QueueService).Resume),
		queuePurge(a),
		queueDead(a),
		poolCommand(a),
		routeCommand(a),
	)
	return cmd
}

func queueList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List queues with their numbers of tasks",
		Example: "  windrow queue list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", "STATE", ">PENDING", ">RUNNING", ">DEAD", "?>SCHEDULED", "?>OLDEST", "?RATE")
			return showList(a, c.Queues.List(cmd.Context()), 0, t, func(q wire.Queue) []string {
				return []string{q.Name, queueState(&q), count(q.Pending), count(q.Running), count(q.Dead), count(q.Scheduled), oldest(&q), rate(&q)}
			})
		}),
	}
}

func oldest(q *wire.Queue) string {
	if q.OldestSeconds <= 0 {
		return ""
	}
	return span(time.Duration(q.OldestSeconds * float64(time.Second)))
}

func rate(q *wire.Queue) string {
	if q.RateLimit == nil {
		return ""
	}
	return q.RateLimit.String()
}

func queueState(q *wire.Queue) string {
	if q.Paused {
		return "paused"
	}
	return "open"
}

func queueFields(f *fields, q *wire.Queue) {
	f.add("Name", q.Name)
	f.add("State", queueState(q))
	f.add("Pending", count(q.Pending))
	f.add("Oldest", oldest(q))
	f.add("Scheduled", count(q.Scheduled))
	f.add("Running", count(q.Running))
	f.add("Dead", count(q.Dead))
	if q.DeadLetterTTL > 0 {
		f.add("Keep dead letters", q.DeadLetterTTL.String())
	}
	if q.ResultTTL > 0 {
		f.add("Keep finished tasks", q.ResultTTL.String())
	}
	f.add("Rate limit", rate(q))
}

func queueShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "show QUEUE",
		Short:             "Show a queue",
		Example:           "  windrow queue show default",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(queueNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			q, err := c.Queues.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.show(q, func(f *fields) { queueFields(f, q) })
		}),
	}
}

func queueSet(a *app) *cobra.Command {
	var limit, dead, kept string
	cmd := &cobra.Command{
		Use:               "set QUEUE",
		Short:             "Update the settings of a queue",
		Example:           "  windrow queue set mail --rate-limit 100/m\n  windrow queue set mail --rate-limit none\n  windrow queue set mail --dead-letter-ttl 30d",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(queueNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			var settings wire.QueueSettings
			flags := cmd.Flags()
			if !flags.Changed("rate-limit") && !flags.Changed("dead-letter-ttl") && !flags.Changed("result-ttl") {
				return usagef("nothing to set: use --rate-limit, --result-ttl or --dead-letter-ttl")
			}
			if flags.Changed("rate-limit") {
				if _, err := wire.ParseRate(limit); err != nil && limit != "none" {
					return usagef("--rate-limit: %w; or use none", err)
				}
				settings.RateLimit = new(strings.TrimPrefix(limit, "none"))
			}
			p := &flagParser{}
			settings.DeadLetterTTL = optional(p, "dead-letter-ttl", dead, wire.ParseDuration)
			settings.ResultTTL = optional(p, "result-ttl", kept, wire.ParseDuration)
			if p.err != nil {
				return p.err
			}
			q, err := c.Queues.Update(cmd.Context(), args[0], settings)
			if err != nil {
				return err
			}
			return a.show(q, func(f *fields) { queueFields(f, q) })
		}),
	}
	cmd.Flags().StringVar(&limit, "rate-limit", "",
		"start its tasks at most at this `RATE` in the whole cluster, such as 10/s, 100/m or 5000/h; none removes the limit")
	cmd.Flags().StringVar(&kept, "result-ttl", "",
		"keep finished tasks for this `TIME`, such as 10m, unless the call, module or route sets result_ttl; 0 restores the default, 24h")
	cmd.Flags().StringVar(&dead, "dead-letter-ttl", "", "keep new dead letters for this `TIME`, such as 12h or 30d; 0 restores the default, 7d")
	return cmd
}

// queueVerb returns a command that applies one operation to a queue. It refuses an
// unknown queue, whose name is probably misspelt, although the server would create it.
// If create is not nil, users can ask for that.
func queueVerb(a *app, verb, about, done string, create *bool, do func(*windrow.QueueService, context.Context, string) (*wire.Queue, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " QUEUE",
		Short:             about,
		Example:           "  windrow queue " + verb + " mail",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(queueNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if create == nil || !*create {
				_, err := c.Queues.Get(cmd.Context(), args[0])
				if create != nil && windrow.IsNotFound(err) {
					err = withHint(err, "To create the queue and pause it, add --create.")
				}
				if err != nil {
					return err
				}
			}
			q, err := do(c.Queues, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(q, "queue %s %s: %d pending, %d scheduled, %d running", q.Name, done, q.Pending, q.Scheduled, q.Running)
		}),
	}
}

func queuePause(a *app) *cobra.Command {
	create := false
	cmd := queueVerb(a, "pause", "Pause a queue: running tasks continue, no new ones start", "paused", &create, (*windrow.QueueService).Pause)
	cmd.Flags().BoolVar(&create, "create", false, "create the queue if it does not exist")
	return cmd
}

func queuePurge(a *app) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:               "purge QUEUE",
		Short:             "Revoke all pending tasks of a queue, delayed ones too; running tasks continue",
		Example:           "  windrow queue purge mail",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(queueNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			before, err := c.Queues.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			tasks := fmt.Sprintf("%d pending and %d scheduled tasks of queue %s", before.Pending, before.Scheduled, before.Name)
			if a.screen.terminal && !yes && !confirm(cmd.Context(), a, "Revoke "+tasks+"?") {
				return usagef("nothing was revoked: answer y, or add --yes")
			}
			q, err := c.Queues.Purge(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(q, "revoked %s; %d running tasks continue", tasks, q.Running)
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask on a terminal")
	return cmd
}

// confirm asks a question, and reports whether the answer is yes.
func confirm(ctx context.Context, a *app, question string) bool {
	fmt.Fprint(a.errs, clean(question)+" [y/N] ")
	answer := make(chan string, 1)
	go func() { // a read cannot be interrupted
		line, _ := bufio.NewReader(a.in).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case line := <-answer:
		return line == "y" || line == "yes"
	case <-ctx.Done():
		return false
	}
}

func queueDead(a *app) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "dead QUEUE",
		Short: "List the dead letters of a queue",
		Long: "List the dead letters of a queue: tasks that were given up because too many workers were\nlost while they ran. " +
			"`windrow task retry` runs them again.",
		Example:           "  windrow queue dead default",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(queueNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			t := newTable("TASK", "?>DELIVERIES", "?CREATED", "ENDED", "ID", "RETRIED AS", "ERROR")
			return showList(a, c.Queues.DeadLetters(cmd.Context(), args[0]), limit, t, func(t wire.Task) []string {
				return []string{t.Task, fmt.Sprint(t.Delivery), ago(a.now(), t.CreatedAt.Time), ago(a.now(), t.FinishedAt.Time), a.id(t.ID), a.id(t.RetriedAs),
					errorLine(t.Error)}
			})
		}),
	}
	cmd.Flags().IntVar(&limit, "limit", 50, "list at most `N`, 0 for all")
	return cmd
}
