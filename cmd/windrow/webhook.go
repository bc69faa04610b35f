package main

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func webhookCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:   "webhook",
		Short: "Send events to a URL or by e-mail",
		Example: `  windrow webhook put alerts https://example.com/windrow --events task.failure,run. --secret-file secret
  windrow webhook test alerts
  windrow webhook deliveries alerts`,
	})
	cmd.AddCommand(webhookPut(a), webhookList(a), webhookShow(a), webhookTest(a), webhookDeliveries(a), webhookRemove(a))
	return cmd
}

func webhookNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Webhooks.List(ctx), func(w wire.Webhook) []string { return []string{w.Name} })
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

func webhookList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List webhooks with their pending events",
		Example: "  windrow webhook list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", "STATE", ">PENDING", "?>DELIVERED", "?>DROPPED", "URL", "?EVENTS")
			return showList(a, c.Webhooks.List(cmd.Context()), 0, t, func(w wire.Webhook) []string {
				return []string{w.Name, webhookState(&w), fmt.Sprint(w.Pending), fmt.Sprint(w.Delivered), fmt.Sprint(w.GivenUp), w.URL, strings.Join(w.Events, ",")}
			})
		}),
	}
}

func (a *app) webhookFields(f *fields, w *wire.Webhook) {
	f.add("Name", w.Name)
	f.add("State", webhookState(w))
	f.add("Disabled", w.Disabled)
	f.add("URL", w.URL)
	f.add("Connection", w.Connection)
	f.add("Events", strings.Join(w.Events, ", "))
	f.add("Tasks", w.Tasks)
	f.add("Queues", strings.Join(w.Queues, ", "))
	f.add("Labels", labels(w.Labels))
	f.add("Signed", fmt.Sprint(w.Signed))
	f.add("Headers", strings.Join(w.Headers, ", "))
	f.add("Timeout", w.Timeout.String())
	f.add("Max age", w.MaxAge.String())
	if w.MaxAttempts > 0 {
		f.add("Max attempts", fmt.Sprint(w.MaxAttempts))
	}
	f.add("Concurrency", fmt.Sprint(w.Concurrency))
	f.add("Pending", fmt.Sprint(w.Pending))
	f.add("Delivered", fmt.Sprint(w.Delivered))
	f.add("Dropped", fmt.Sprint(w.GivenUp))
	f.add("Dropped", fmt.Sprint(w.Dropped))
	f.add("Updated", ago(a.now(), w.UpdatedAt.Time))
}

func webhookShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "show WEBHOOK",
		Short:             "Show a webhook, without its secret",
		Example:           "  windrow webhook show alerts",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(webhookNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Webhooks.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.show(w, func(f *fields) { a.webhookFields(f, w) })
		}),
	}
}

func webhookTest(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "test WEBHOOK",
		Short:             "Send a test event (type webhook.test), after all pending events",
		Example:           "  windrow webhook test alerts && windrow webhook deliveries alerts",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(webhookNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Webhooks.Test(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(w, "queued a test event for %s, after %d others", w.URL, max(w.Pending, 1)-1)
		}),
	}
}

func webhookDeliveries(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "deliveries WEBHOOK",
		Short:             "List the newest delivery attempts",
		Example:           "  windrow webhook deliveries alerts",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(webhookNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			t := newTable("TYPE", "STATE", "WHEN", "?>ATTEMPT", "?>STATUS", "?>MS", "?EVENT", "ERROR")
			return showList(a, c.Webhooks.Deliveries(cmd.Context(), args[0]), 0, t, func(d wire.WebhookDelivery) []string {
				return []string{d.Type, d.State, ago(a.now(), d.At.Time), fmt.Sprint(d.Attempt), fmt.Sprint(d.Status), fmt.Sprintf("%.0f", d.TookMS), d.Event, d.Error}
			})
		}),
	}
}

func webhookRemove(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "remove WEBHOOK",
		Short:             "Delete a webhook and its pending events",
		Example:           "  windrow webhook remove alerts",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(webhookNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Webhooks.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], "webhook "+args[0])
		}),
	}
}
