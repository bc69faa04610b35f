package settingscmd

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// webhookFlags contains the flags of webhook set.
type webhookFlags struct {
	events, queues, unset    []string
	labels, headers          map[string]string
	connection, tasks        string
	secretFile               string
	timeout, maxAge          string
	maxAttempts, concurrency uint32
	stopped                  bool
}

// defaultEvents are the events of a new webhook without --events.
var defaultEvents = []string{"task.failure", "run.failed"}

func (w *webhookFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&w.events, "events", nil, "event `TYPES` to send, or prefixes such as run. (default "+strings.Join(defaultEvents, ",")+")")
	f.StringVar(&w.connection, "connection", "", "SMTP `CONNECTION` for a mailto: URL")
	f.StringVar(&w.secretFile, "secret-file", "", "sign events with the secret in this `FILE`: whsec_ and base64, or a line of 16 to 256 bytes")
	cli.PairsVar(f, &w.headers, "header", "header to send, as `NAME=VALUE`")
	f.StringVar(&w.tasks, "tasks", "", "only tasks whose name matches this `PATTERN`, such as 'mail.*'")
	f.StringSliceVar(&w.queues, "queues", nil, "only tasks in these `QUEUES`")
	cli.PairsVar(f, &w.labels, "label", "only tasks and runs with this label, as `NAME=VALUE`")
	cli.UnsetVar(cmd, &w.unset, "secret, queues or headers.X-Key")
	f.BoolVar(&w.stopped, "stopped", false, "stop sending events; --stopped=false starts again")
	f.StringVar(&w.timeout, "timeout", "", "time limit for one attempt, a `DURATION` (default 10s)")
	f.Uint32Var(&w.maxAttempts, "max-attempts", 0, "give up on an event after `N` failed attempts (default: no limit)")
	f.StringVar(&w.maxAge, "max-age", "", "give up on an event after this `DURATION` (default 24h)")
	f.Uint32Var(&w.concurrency, "concurrency", 0,
		"send up to `N` events at a time, in any order (default 1); for email, the number of events per message (default 100)")
}

// read returns the fields of wire.WebhookSettings that the flags name.
func (w *webhookFlags) read(g *Group, cmd *cobra.Command) (cli.Object, error) {
	given := cli.Object{}
	values := map[string]any{"events": w.events, "connection": w.connection, "tasks": w.tasks, "queues": w.queues,
		"timeout": w.timeout, "max-attempts": w.maxAttempts, "max-age": w.maxAge, "concurrency": w.concurrency}
	for flag, value := range values {
		if cmd.Flags().Changed(flag) {
			given.Set(strings.ReplaceAll(flag, "-", "_"), value)
		}
	}
	if cmd.Flags().Changed("stopped") {
		given.Set("active", !w.stopped)
	}
	if w.labels != nil {
		given.Set("labels", w.labels)
	}
	if cmd.Flags().Changed("secret-file") {
		secret, err := g.readCredential("secret-file", w.secretFile)
		if err != nil {
			return nil, err
		}
		given.Set("secret", secret)
	}
	return given, setHeaders(given, w.headers)
}

// storedSettings returns the settings of a webhook, with wire.Masked in place of its secret and headers.
func storedSettings(w *wire.Webhook) wire.WebhookSettings {
	if w.Version == 0 {
		return wire.WebhookSettings{Events: defaultEvents}
	}
	s := wire.WebhookSettings{URL: w.URL, Connection: w.Connection, Events: w.Events, Tasks: w.Tasks, Queues: w.Queues, Labels: w.Labels,
		Timeout: &w.Timeout, MaxAttempts: &w.MaxAttempts, MaxAge: &w.MaxAge, Concurrency: &w.Concurrency,
		Active:  new(w.Active || w.Disabled != ""), // an update restarts a webhook that the cluster has disabled
		Headers: map[string]string{}}
	if w.Signed {
		s.Secret = new(wire.Masked)
	}
	for _, name := range w.Headers {
		s.Headers[name] = wire.Masked
	}
	return s
}

// updatedWebhook returns the settings that result from an update.
func updatedWebhook(old *wire.Webhook, given cli.Object, unset []string) (s wire.WebhookSettings, err error) {
	if old.Version == 0 && !given.Has("url") {
		return s, cli.Usagef("a new webhook needs a URL: add it after the name")
	}
	fields := cli.ObjectOf(storedSettings(old))
	dropReplacedHeaders(fields, given)
	fields.Merge(given)
	if err := cmp.Or(fields.Unset(unset), fields.Decode(&s)); err != nil {
		return s, err
	}
	// The server keeps credentials that a request omits, and removes empty ones.
	if s.Secret == nil {
		s.Secret = new("")
	} else if *s.Secret == wire.Masked {
		s.Secret = nil
	}
	if s.Headers == nil {
		s.Headers = map[string]string{}
	}
	return s, nil
}

func (g *Group) webhookSet() *cobra.Command {
	flags := &webhookFlags{}
	cmd := &cobra.Command{
		Use:   "set WEBHOOK [URL]",
		Short: "Create or update a webhook",
		Long: `Create or update a webhook. An update changes only the settings that you name, and --unset
removes one. It also restarts a webhook that was disabled after failed deliveries. If the
URL gets a new host, you must pass the secret and the headers again.`,
		Example: `  windrow webhook set alerts https://example.com/windrow --events task.failure,run.failed --secret-file secret
  windrow webhook set ops mailto:ops@example.com --connection mail
  windrow webhook set alerts --stopped`,
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(webhookNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			given, err := flags.read(g, cmd)
			if err != nil {
				return err
			}
			if len(args) == 2 {
				given.Set("url", args[1])
			}
			w, err := cli.Update(cmd.Context(), args[0], c.Webhooks.Get, func(old *wire.Webhook) (*wire.Webhook, error) {
				settings, err := updatedWebhook(old, given, flags.unset)
				if err != nil {
					return nil, err
				}
				return c.Webhooks.Put(cmd.Context(), args[0], settings, windrow.IfVersion(old.Version))
			})
			if err != nil {
				return err
			}
			if !w.Active {
				return g.app.Say(w, "webhook %s is stopped; start it with --stopped=false", w.Name)
			}
			return g.app.Say(w, "webhook %s sends %s to %s", w.Name, strings.Join(w.Events, ", "), w.URL)
		}),
	}
	flags.add(cmd)
	return cmd
}
