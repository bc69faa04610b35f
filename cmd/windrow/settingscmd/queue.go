package settingscmd

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// QueueCommand returns the command "queue".
func (g *Group) QueueCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "queue",
		Short:   "Inspect, pause, limit and purge queues; manage pools and routes",
		Example: "  windrow queue list\n  windrow queue pause mail",
	})
	cmd.AddCommand(
		g.queueList(),
		g.queueSet(),
		g.queuePause(),
		g.queueVerb("resume", "Resume a paused queue", "resumed", nil, (*windrow.QueueService).Resume),
		g.queuePurge(),
		g.poolCommand(),
		g.routeCommand(),
	)
	return cmd
}

func (g *Group) queueList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List queues with their task counts",
		Example: "  windrow queue list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", "STATE", ">PENDING", ">RUNNING", ">DEAD", "?>SCHEDULED", "?>OLDEST", "?RATE", "?RESULT TTL", "?DEAD LETTER TTL")
			return cli.ShowList(g.app, c.Queues.List(cmd.Context()), 0, t, func(q wire.Queue) []string {
				return []string{q.Name, cli.QueueState(&q), terminal.Count(q.Pending), terminal.Count(q.Running),
					terminal.Count(q.Dead), terminal.Count(q.Scheduled), cli.OldestText(&q), cli.RateText(&q),
					ttlText(q.ResultTTL), ttlText(q.DeadLetterTTL)}
			})
		}),
	}
}

func queueFields(f *terminal.Fields, q *wire.Queue) {
	f.Add("Name", q.Name)
	f.Add("State", cli.QueueState(q))
	f.Add("Pending", terminal.Count(q.Pending))
	f.Add("Oldest", cli.OldestText(q))
	f.Add("Scheduled", terminal.Count(q.Scheduled))
	f.Add("Running", terminal.Count(q.Running))
	f.Add("Dead", terminal.Count(q.Dead))
	f.Add("Dead letter TTL", ttlText(q.DeadLetterTTL))
	f.Add("Result TTL", ttlText(q.ResultTTL))
	f.Add("Rate limit", cli.RateText(q))
}

func (g *Group) queueSet() *cobra.Command {
	var limit, dead, kept string
	cmd := &cobra.Command{
		Use:               "set QUEUE",
		Short:             "Update the settings of a queue",
		Example:           "  windrow queue set mail --rate-limit 100/m\n  windrow queue set mail --rate-limit none\n  windrow queue set mail --dead-letter-ttl 30d",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.QueueNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			var settings wire.QueueSettings
			flags := cmd.Flags()
			if !flags.Changed("rate-limit") && !flags.Changed("dead-letter-ttl") && !flags.Changed("result-ttl") {
				return cli.Usagef("nothing to set: use --rate-limit, --result-ttl or --dead-letter-ttl")
			}
			if flags.Changed("rate-limit") {
				if _, err := wire.ParseRate(limit); err != nil && limit != "none" {
					return cli.Usagef("--rate-limit: %w; or use none", err)
				}
				settings.RateLimit = new(strings.TrimPrefix(limit, "none"))
			}
			p := &cli.FlagParser{}
			settings.DeadLetterTTL = cli.Optional(p, "dead-letter-ttl", dead, wire.ParseDuration)
			settings.ResultTTL = cli.Optional(p, "result-ttl", kept, wire.ParseDuration)
			if p.Err != nil {
				return p.Err
			}
			q, err := c.Queues.Update(cmd.Context(), args[0], settings)
			if err != nil {
				return err
			}
			return g.app.Show(q, func(f *terminal.Fields) { queueFields(f, q) })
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
func (g *Group) queueVerb(verb, about, done string, create *bool, do func(*windrow.QueueService, context.Context, string) (*wire.Queue, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " QUEUE",
		Short:             about,
		Example:           "  windrow queue " + verb + " mail",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.QueueNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if create == nil || !*create {
				_, err := c.Queues.Get(cmd.Context(), args[0])
				if create != nil && windrow.IsNotFound(err) {
					err = cli.WithHint(err, "To create the queue and pause it, add --create.")
				}
				if err != nil {
					return err
				}
			}
			q, err := do(c.Queues, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(q, "queue %s %s: %d pending, %d scheduled, %d running", q.Name, done, q.Pending, q.Scheduled, q.Running)
		}),
	}
}

func (g *Group) queuePause() *cobra.Command {
	create := false
	cmd := g.queueVerb("pause", "Pause a queue: running tasks finish, but no new ones start", "paused", &create, (*windrow.QueueService).Pause)
	cmd.Flags().BoolVar(&create, "create", false, "create the queue if it does not exist")
	return cmd
}

func (g *Group) queuePurge() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:               "purge QUEUE",
		Short:             "Revoke all pending and delayed tasks in a queue",
		Example:           "  windrow queue purge mail",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.QueueNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			before, err := c.Queues.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			tasks := fmt.Sprintf("%d pending and %d scheduled tasks of queue %s", before.Pending, before.Scheduled, before.Name)
			if g.app.Screen.Terminal && !yes && !g.confirm(cmd.Context(), "Revoke "+tasks+"?") {
				return cli.Usagef("nothing was revoked: answer y, or add --yes")
			}
			q, err := c.Queues.Purge(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(q, "revoked %s; %d running tasks continue", tasks, q.Running)
		}),
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// confirm asks a question, and reports whether the answer is yes.
func (g *Group) confirm(ctx context.Context, question string) bool {
	fmt.Fprint(g.app.Err, terminal.Clean(question)+" [y/N] ")
	answer := make(chan string, 1)
	go func() { // a read cannot be interrupted
		line, _ := bufio.NewReader(g.app.In).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case line := <-answer:
		return line == "y" || line == "yes"
	case <-ctx.Done():
		return false
	}
}

// ttlText formats a queue's retention time, which is empty if the default applies.
func ttlText(ttl wire.Duration) string {
	if ttl == 0 {
		return ""
	}
	return ttl.String()
}
