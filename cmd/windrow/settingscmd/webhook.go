package settingscmd

import (
	"context"
	"fmt"
	"iter"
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
		Short: "Send events to a URL or by email",
		Example: `  windrow webhook set alerts https://example.com/windrow --events task.failure,run. --secret-file secret
  windrow webhook test alerts
  windrow webhook show alerts`,
	})
	cmd.AddCommand(g.webhookSet(), g.webhookList(), g.webhookShow(), g.webhookTest(), g.webhookDelete())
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
			t := terminal.NewTable("NAME", "STATE", ">PENDING", "?>DELIVERED", "?>FAILED", "URL", "?EVENTS")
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
	f.Add("Failed", fmt.Sprint(w.GivenUp))
	f.Add("Dropped", fmt.Sprint(w.Dropped))
	f.Add("Updated", g.app.Ago(w.UpdatedAt.Time))
}

func (g *Group) webhookShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show WEBHOOK",
		Short:             "Show a webhook and its recent deliveries",
		Example:           "  windrow webhook show alerts",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Webhooks.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			deliveries, err := windrow.Collect(c.Webhooks.Deliveries(cmd.Context(), args[0]), 0)
			if err != nil {
				return err
			}
			shown := struct {
				*wire.Webhook
				Deliveries []wire.WebhookDelivery `json:"deliveries,omitempty"`
			}{w, deliveries}
			if err := g.app.Show(shown, func(f *terminal.Fields) { g.webhookFields(f, w) }); err != nil || g.app.JSON() {
				return err
			}
			return g.showDeliveries(deliveries)
		}),
	}
}

func (g *Group) webhookTest() *cobra.Command {
	return &cobra.Command{
		Use:               "test WEBHOOK",
		Short:             "Send a test event (type webhook.test), after all pending events",
		Example:           "  windrow webhook test alerts && windrow webhook show alerts",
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

func (g *Group) webhookDelete() *cobra.Command {
	return &cobra.Command{
		Use:               "delete WEBHOOK",
		Short:             "Delete a webhook and its pending events",
		Example:           "  windrow webhook delete alerts",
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

func (g *Group) showDeliveries(list []wire.WebhookDelivery) error {
	if len(list) == 0 {
		return nil
	}
	t := terminal.NewTable("TYPE", "STATE", "WHEN", "?>ATTEMPT", "?>STATUS", "?>MS", "?EVENT", "ERROR")
	for _, d := range list {
		t.Row(d.Type, d.State, g.app.Ago(d.At.Time), fmt.Sprint(d.Attempt), fmt.Sprint(d.Status), fmt.Sprintf("%.0f", d.TookMS), d.Event, d.Error)
	}
	fmt.Fprintln(g.app.Out)
	return t.Write(g.app.Out, g.app.Screen)
}
