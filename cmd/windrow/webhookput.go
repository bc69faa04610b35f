package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
	p := &flagParser{}
	s.Timeout = optional(p, "timeout", w.timeout, wire.ParseDuration)
	s.MaxAge = optional(p, "max-age", w.maxAge, wire.ParseDuration)
	if p.err != nil {
		return s, p.err
	}
	switch {
	case w.noSecret && w.secretFile != "":
		return s, usagef("--no-secret and --secret-file cannot be used together")
	case w.noSecret:
		s.Secret = new(string)
	case w.secretFile != "":
		raw, err := os.ReadFile(w.secretFile)
		if err != nil {
			return s, usagef("--secret-file: %v", err)
		}
		secret := string(bytes.TrimSpace(raw))
		s.Secret = &secret
	}
	if w.noHeaders {
		s.Headers = map[string]string{}
	}
	s.Headers = p.pairs("header", w.headers, s.Headers)
	return s, p.err
}

func webhookPut(a *app) *cobra.Command {
	flags := &webhookFlags{}
	cmd := &cobra.Command{
		Use:   "put WEBHOOK URL",
		Short: "Create, update or restart a webhook",
		Long: `Create or update a webhook. This also restarts a stopped one. Without new values, the
secret and the headers stay unchanged. All other settings are replaced by the flags.`,
		Example: `  windrow webhook put alerts https://example.com/windrow --events task.failure,run.failed --secret-file secret
  windrow webhook put ops mailto:ops@example.com --connection mail`,
		Args:              want(2, 2),
		ValidArgsFunction: a.completeFirst(webhookNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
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
				noteLostSettings(a, cmd, old, w)
			}
			return a.say(w, "webhook %s sends %s to %s", w.Name, strings.Join(w.Events, ", "), w.URL)
		}),
	}
	flags.add(cmd)
	return cmd
}

// noteLostSettings warns if a setting of a webhook has changed because its flag was not repeated.
func noteLostSettings(a *app, cmd *cobra.Command, old, now *wire.Webhook) {
	values := func(w *wire.Webhook) map[string]any {
		return map[string]any{"events": strings.Join(w.Events, ","), "tasks": w.Tasks, "queues": strings.Join(w.Queues, ","), "timeout": w.Timeout,
			"label": strings.ReplaceAll(labels(w.Labels), ", ", ","), "max-age": w.MaxAge, "max-attempts": w.MaxAttempts, "concurrency": w.Concurrency}
	}
	was, is := values(old), values(now)
	for _, flag := range slices.Sorted(maps.Keys(was)) {
		if was[flag] != is[flag] && !cmd.Flags().Changed(flag) {
			a.note(fmt.Sprintf("--%s is back at its default. To keep it, repeat the command with --%[1]s '%v'", flag, was[flag]))
		}
	}
	noteRemoved(a, "webhook "+now.Name, wire.Webhook{Headers: old.Headers}, wire.Webhook{Headers: now.Headers})
}
