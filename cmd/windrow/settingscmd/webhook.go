package settingscmd

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// WebhookCommand returns the command "webhook".
func (g *Group) WebhookCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "webhook",
		Short: "Send events to a URL or by e-mail",
		Example: `  windrow webhook put alerts https://example.com/windrow --events task.failure,run. --secret-file secret
  windrow webhook test alerts
  windrow webhook deliveries alerts`,
	})
	cmd.AddCommand(g.webhookPut(), g.webhookList(), g.webhookShow(), g.webhookTest(), g.webhookDeliveries(), g.webhookRemove())
	return cmd
}

func webhookNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return cli.Pick(c.Webhooks.List(ctx), func(w wire.Webhook) []string { return []string{w.Name} })
}

func webhookState(w *wire.Webhook) string {
	switch {
	case w.Disabled != "":
		return "disabled"
	case !w.Active:
		return "stopped"
	}
	return "on"
}

func (g *Group) webhookList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List webhooks with their pending events",
		Example: "  windrow webhook list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", "STATE", ">PENDING", "?>DELIVERED", "?>DROPPED", "URL", "?EVENTS")
			return cli.ShowList(g.app, c.Webhooks.List(cmd.Context()), 0, t, func(w wire.Webhook) []string {
				return []string{w.Name, webhookState(&w), fmt.Sprint(w.Pending), fmt.Sprint(w.Delivered), fmt.Sprint(w.GivenUp), w.URL, strings.Join(w.Events, ",")}
			})
		}),
	}
}

func (g *Group) webhookFields(f *terminal.Fields, w *wire.Webhook) {
	f.Add("Name", w.Name)
	f.Add("State", webhookState(w))
	f.Add("Disabled", w.Disabled)
	f.Add("URL", w.URL)
	f.Add("Connection", w.Connection)
	f.Add("Events", strings.Join(w.Events, ", "))
	f.Add("Tasks", w.Tasks)
	f.Add("Queues", strings.Join(w.Queues, ", "))
	f.Add("Labels", cli.LabelsText(w.Labels))
	f.Add("Signed", fmt.Sprint(w.Signed))
	f.Add("Headers", strings.Join(w.Headers, ", "))
	f.Add("Timeout", w.Timeout.String())
	f.Add("Max age", w.MaxAge.String())
	if w.MaxAttempts > 0 {
		f.Add("Max attempts", fmt.Sprint(w.MaxAttempts))
	}
	f.Add("Concurrency", fmt.Sprint(w.Concurrency))
	f.Add("Pending", fmt.Sprint(w.Pending))
	f.Add("Delivered", fmt.Sprint(w.Delivered))
	f.Add("Dropped", fmt.Sprint(w.GivenUp))
	f.Add("Dropped", fmt.Sprint(w.Dropped))
	f.Add("Updated", g.app.Ago(w.UpdatedAt.Time))
}

func (g *Group) webhookShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show WEBHOOK",
		Short:             "Show a webhook, without its secret",
		Example:           "  windrow webhook show alerts",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Webhooks.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Show(w, func(f *terminal.Fields) { g.webhookFields(f, w) })
		}),
	}
}

func (g *Group) webhookTest() *cobra.Command {
	return &cobra.Command{
		Use:               "test WEBHOOK",
		Short:             "Send a test event (type webhook.test), after all pending events",
		Example:           "  windrow webhook test alerts && windrow webhook deliveries alerts",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Webhooks.Test(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(w, "queued a test event for %s, after %d others", w.URL, max(w.Pending, 1)-1)
		}),
	}
}

func (g *Group) webhookDeliveries() *cobra.Command {
	return &cobra.Command{
		Use:               "deliveries WEBHOOK",
		Short:             "List the newest delivery attempts",
		Example:           "  windrow webhook deliveries alerts",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			t := terminal.NewTable("TYPE", "STATE", "WHEN", "?>ATTEMPT", "?>STATUS", "?>MS", "?EVENT", "ERROR")
			return cli.ShowList(g.app, c.Webhooks.Deliveries(cmd.Context(), args[0]), 0, t, func(d wire.WebhookDelivery) []string {
				return []string{d.Type, d.State, g.app.Ago(d.At.Time), fmt.Sprint(d.Attempt), fmt.Sprint(d.Status), fmt.Sprintf("%.0f", d.TookMS), d.Event, d.Error}
			})
		}),
	}
}

func (g *Group) webhookRemove() *cobra.Command {
	return &cobra.Command{
		Use:               "remove WEBHOOK",
		Short:             "Delete a webhook and its pending events",
		Example:           "  windrow webhook remove alerts",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Webhooks.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "webhook "+args[0])
		}),
	}
}

// webhookFlags contains the flags for a webhook's settings.
type webhookFlags struct {
	connection              string
	events, queues, headers []string
	labels                  map[string]string
	tasks, secretFile       string
	noSecret, noHeaders     bool
	stopped                 bool
	timeout, maxAge         string
	maxAttempts             uint32
	concurrency             uint32
}

func (w *webhookFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SortFlags = false
	f.StringSliceVar(&w.events, "events", []string{"task.failure", "run.failed"},
		"only events of these `TYPES`; a prefix up to a dot, such as run., matches all that start with it")
	f.StringVar(&w.tasks, "tasks", "", "only tasks whose MODULE.TASK matches this `PATTERN`, where * is any text")
	f.StringSliceVar(&w.queues, "queues", nil, "only tasks of these `QUEUES`")
	f.StringToStringVar(&w.labels, "label", nil, "only tasks and runs with this label, `NAME=VALUE`; repeatable")
	f.Lookup("label").DefValue = "" // help would otherwise show "[]"
	f.StringVar(&w.connection, "connection", "", "`CONNECTION` of type smtp that sends the mail, for a mailto: URL")
	f.StringVar(&w.secretFile, "secret-file", "",
		"sign events with the secret in this `FILE`: whsec_ and base64, or a text of 16 to 256 bytes (default unchanged)")
	f.BoolVar(&w.noSecret, "no-secret", false, "stop signing events")
	f.StringArrayVar(&w.headers, "header", nil, "header `NAME=VALUE` to send; repeatable (default unchanged)")
	f.BoolVar(&w.noHeaders, "no-headers", false, "stop sending headers")
	f.BoolVar(&w.stopped, "stopped", false, "send nothing until the next webhook put")
	f.StringVar(&w.timeout, "timeout", "", "time limit of one attempt, a `DURATION` (default 10s)")
	f.Uint32Var(&w.maxAttempts, "max-attempts", 0, "drop an event after `N` failed attempts (default no limit but --max-age)")
	f.StringVar(&w.maxAge, "max-age", "", "drop an event that is not delivered after this `DURATION` (default 24h)")
	f.Uint32Var(&w.concurrency, "concurrency", 0,
		"send up to `N` events at the same time; more than 1 gives up their order (default 1). For mail: put up to `N` events into one message (default 100)")
}

func (w *webhookFlags) settings(url string) (wire.WebhookSettings, error) {
	s := wire.WebhookSettings{URL: url, Connection: w.connection, Events: w.events, Tasks: w.tasks, Queues: w.queues, Labels: w.labels,
		MaxAttempts: &w.maxAttempts}
	if w.concurrency > 0 {
		s.Concurrency = &w.concurrency
	}
	active := !w.stopped
	s.Active = &active
	p := &cli.FlagParser{}
	s.Timeout = cli.Optional(p, "timeout", w.timeout, wire.ParseDuration)
	s.MaxAge = cli.Optional(p, "max-age", w.maxAge, wire.ParseDuration)
	if p.Err != nil {
		return s, p.Err
	}
	switch {
	case w.noSecret && w.secretFile != "":
		return s, cli.Usagef("--no-secret and --secret-file cannot be used together")
	case w.noSecret:
		s.Secret = new(string)
	case w.secretFile != "":
		raw, err := os.ReadFile(w.secretFile)
		if err != nil {
			return s, cli.Usagef("--secret-file: %v", err)
		}
		secret := string(bytes.TrimSpace(raw))
		s.Secret = &secret
	}
	if w.noHeaders {
		s.Headers = map[string]string{}
	}
	s.Headers = p.Pairs("header", w.headers, s.Headers)
	return s, p.Err
}

func (g *Group) webhookPut() *cobra.Command {
	flags := &webhookFlags{}
	cmd := &cobra.Command{
		Use:   "put WEBHOOK URL",
		Short: "Create, update or restart a webhook",
		Long: `Create or update a webhook. This also restarts a stopped one. Without new values, the
secret and the headers stay unchanged. All other settings are replaced by the flags.`,
		Example: `  windrow webhook put alerts https://example.com/windrow --events task.failure,run.failed --secret-file secret
  windrow webhook put ops mailto:ops@example.com --connection mail`,
		Args:              cli.ArgCount(2, 2),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			settings, err := flags.settings(args[1])
			if err != nil {
				return err
			}
			old, oldErr := c.Webhooks.Get(cmd.Context(), args[0])
			w, err := c.Webhooks.Put(cmd.Context(), args[0], settings)
			if err != nil {
				return err
			}
			if oldErr == nil {
				g.noteLostSettings(cmd, old, w)
			}
			return g.app.Say(w, "webhook %s sends %s to %s", w.Name, strings.Join(w.Events, ", "), w.URL)
		}),
	}
	flags.add(cmd)
	return cmd
}

// noteLostSettings warns if a setting of a webhook has changed because its flag was not repeated.
func (g *Group) noteLostSettings(cmd *cobra.Command, old, now *wire.Webhook) {
	values := func(w *wire.Webhook) map[string]any {
		return map[string]any{"events": strings.Join(w.Events, ","), "tasks": w.Tasks, "queues": strings.Join(w.Queues, ","), "timeout": w.Timeout,
			"label": strings.ReplaceAll(cli.LabelsText(w.Labels), ", ", ","), "max-age": w.MaxAge, "max-attempts": w.MaxAttempts, "concurrency": w.Concurrency}
	}
	was, is := values(old), values(now)
	for _, flag := range slices.Sorted(maps.Keys(was)) {
		if was[flag] != is[flag] && !cmd.Flags().Changed(flag) {
			g.app.Note(fmt.Sprintf("--%s is back at its default. To keep it, repeat the command with --%[1]s '%v'", flag, was[flag]))
		}
	}
	cli.NoteRemoved(g.app, "webhook "+now.Name, wire.Webhook{Headers: old.Headers}, wire.Webhook{Headers: now.Headers})
}
