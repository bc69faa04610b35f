package webhooks

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/settings"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Limits and defaults of webhooks.
const (
	maxHookTries   = 1000
	maxHookAtOnce  = 32
	minHookSecret  = 16
	maxHookSecret  = 256
	maxHookKeys    = 2 // in a secret, while receivers replace theirs
	maxHookTimeout = time.Minute
	maxHookAge     = 7 * 24 * time.Hour
	hookTimeout    = 10 * time.Second
	mailTimeout    = 30 * time.Second
	maxMailEvents  = 100
	hookAge        = 24 * time.Hour
)

// checkWebhook checks the settings of a webhook.
func checkWebhook(ask *wire.WebhookSettings, a *command.Attributes) (*command.Webhook, error) {
	to, err := command.MailTo(ask.URL)
	if err != nil {
		return nil, endpoint.FieldError("url", err.Error())
	}
	if err := checkDeliveryMethod(ask, len(to) > 0); err != nil {
		return nil, err
	}
	if err := hookFilter(ask); err != nil {
		return nil, err
	}
	if err := hookSecrets(ask); err != nil {
		return nil, err
	}
	w := &command.Webhook{URL: ask.URL, Timeout: int64(hookTimeout), MaxAge: int64(hookAge), Concurrency: 1, Labels: ask.Labels}
	atOnce := uint32(maxHookAtOnce)
	if len(to) > 0 {
		atOnce = maxMailEvents
		w.Connection, w.Timeout, w.Concurrency = ask.Connection, int64(mailTimeout), atOnce
	}
	a.Hook = command.HookFilter{Events: ask.Events, Tasks: ask.Tasks, Queues: ask.Queues}
	a.Paused = ask.Active != nil && !*ask.Active
	if t := ask.Timeout; t != nil {
		if t.Std() < time.Millisecond || t.Std() > maxHookTimeout {
			return nil, endpoint.FieldError("timeout", "must be between 1ms and 1m")
		}
		w.Timeout = int64(*t)
	}
	if t := ask.MaxAge; t != nil {
		if t.Std() < time.Second || t.Std() > maxHookAge {
			return nil, endpoint.FieldError("max_age", "must be between 1s and 168h")
		}
		w.MaxAge = int64(*t)
	}
	if n := ask.MaxAttempts; n != nil {
		if *n > maxHookTries {
			return nil, endpoint.FieldError("max_attempts", fmt.Sprintf("the limit is %d", maxHookTries))
		}
		w.MaxAttempts = *n
	}
	if n := ask.Concurrency; n != nil {
		if *n < 1 || *n > atOnce {
			return nil, endpoint.FieldError("concurrency", fmt.Sprintf("must be between 1 and %d", atOnce))
		}
		w.Concurrency = *n
	}
	return w, nil
}

// checkDeliveryMethod checks that a webhook has all settings for its delivery
// method, and none for another method.
func checkDeliveryMethod(ask *wire.WebhookSettings, byMail bool) error {
	if task, ok := strings.CutPrefix(ask.URL, command.TaskURL); ok {
		return hookTask(task, ask)
	}
	switch {
	case !byMail && ask.Connection != "":
		return endpoint.FieldError("connection", "only for mail, such as {\"url\": \"mailto:ops@example.com\", …}: leave it out for an http URL")
	case !byMail:
		return hookURL(ask.URL)
	case len(ask.URL) > settings.MaxURL:
		return endpoint.FieldError("url", fmt.Sprintf("longer than %d bytes", settings.MaxURL))
	case ask.Connection == "":
		return endpoint.FieldError("connection", "required for mail: use the name of a connection of type smtp")
	case ask.Secret != nil && *ask.Secret != "":
		return endpoint.FieldError("secret", "only for http URLs, because mail is not signed")
	case len(ask.Headers) > 0:
		return endpoint.FieldError("headers", "only for http URLs")
	}
	return nil
}

// hookTask checks a webhook that calls a task.
func hookTask(name string, ask *wire.WebhookSettings) error {
	switch {
	case !submit.IsTaskName(name) || strings.HasPrefix(name, queue.Builtin+"."):
		return endpoint.FieldError("url", "no valid task name: use task:MODULE.TASK")
	case ask.Connection != "" || len(ask.Headers) > 0 || ask.Secret != nil && *ask.Secret != "":
		return endpoint.FieldError("url", "webhooks that call a task cannot have a connection, headers or a secret")
	}
	return nil
}

func hookURL(text string) error {
	u, err := url.Parse(text)
	switch {
	case text == "":
		return endpoint.FieldError("url", `required: set where to send events, such as {"url": "https://example.com/hook", "events": ["task.failure"]}`)
	case err != nil || len(text) > settings.MaxURL:
		return endpoint.FieldError("url", fmt.Sprintf("not a valid URL of up to %d bytes", settings.MaxURL))
	case u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return endpoint.FieldError("url", "must start with https:// or http:// and a host, with mailto: and addresses, or with task: and MODULE.TASK")
	case u.User != nil:
		return endpoint.FieldError("url", `must not contain a password, because everyone can read it: use "headers"`)
	case u.Fragment != "":
		return endpoint.FieldError("url", "must not have a #fragment, because it is never sent")
	}
	return nil
}

func hookFilter(ask *wire.WebhookSettings) error {
	if len(ask.Events) == 0 || len(ask.Events) > settings.MaxList {
		return endpoint.FieldError("events", fmt.Sprintf(`set 1 to %d event types, such as ["task.failure", "run."]`, settings.MaxList))
	}
	for i, e := range ask.Events {
		if why := noEvent(e); why != "" {
			return endpoint.FieldError(fmt.Sprintf("events[%d]", i), why)
		}
	}
	if _, err := path.Match(ask.Tasks, "a.b"); err != nil || len(ask.Tasks) > 320 {
		return endpoint.FieldError("tasks", "not a valid pattern of MODULE.TASK, such as mail.*")
	}
	if len(ask.Queues) > settings.MaxList {
		return endpoint.FieldError("queues", fmt.Sprintf("the limit is %d", settings.MaxList))
	}
	for i, q := range ask.Queues {
		if !submit.IsName(q) {
			return endpoint.FieldError(fmt.Sprintf("queues[%d]", i), "not a valid queue name: "+submit.NameRules["queue"])
		}
	}
	if len(ask.Labels) > submit.MaxLabels {
		return endpoint.FieldError("labels", fmt.Sprintf("the limit is %d, because a task cannot have more labels", submit.MaxLabels))
	}
	return submit.CheckLabels(ask.Labels)
}

// noEvent returns the reason why a text is not an event type, or "".
func noEvent(e string) string {
	family, state, dotted := strings.Cut(e, ".")
	var known bool
	switch family {
	case "task":
		s, ok := queue.ParseState(state)
		known = ok || state == queue.LateEvent.String() || state == queue.ApprovalEvent.String()
		if ok && s == queue.Started {
			return "not available for webhooks, because the start of an attempt is not committed: use task.received"
		}
	case "run":
		_, known = workflow.ParseRunState(state)
		known = known || state == workflow.EventLate
	case "schedule":
		known = slices.Contains([]string{"fired", "skipped", "missed", "failed"}, state)
	default:
		return `not a valid event type: use one that starts with "task.", "run." or "schedule."`
	}
	if !known && (state != "" || !dotted) {
		usual := map[string]string{"task": "task.failure, task.success, task.approval_requested", "run": "run.failed, run.success", "schedule": "schedule.failed"}
		return fmt.Sprintf("not a valid event type: use one such as %s, or %s. for all events of this kind", usual[family], family)
	}
	return ""
}

func hookSecrets(ask *wire.WebhookSettings) error {
	if s := ask.Secret; s != nil && *s != "" {
		parts, prefixed := strings.Fields(*s), 0
		for _, part := range parts {
			if strings.HasPrefix(part, command.SecretPrefix) {
				prefixed++
			}
		}
		if prefixed > 0 && prefixed < len(parts) {
			return endpoint.FieldError("secret",
				fmt.Sprintf("all parts must start with %s: for a plain one, add its text in base64 to this prefix", command.SecretPrefix))
		}
		keys, err := command.SigningKeys(*s)
		if err != nil {
			return endpoint.FieldError("secret", err.Error())
		}
		if len(keys) > maxHookKeys {
			return endpoint.FieldError("secret", fmt.Sprintf("must have at most %d parts, the new and the old secret", maxHookKeys))
		}
		for _, key := range keys {
			if len(key) < minHookSecret || len(key) > maxHookSecret {
				return endpoint.FieldError("secret", fmt.Sprintf("must have %d to %d bytes", minHookSecret, maxHookSecret))
			}
		}
	}
	if len(ask.Headers) > settings.MaxHeaders {
		return endpoint.FieldError("headers", fmt.Sprintf("the limit is %d", settings.MaxHeaders))
	}
	for _, name := range settings.SortedNames(ask.Headers) {
		if why := settings.BadHeader(name, ask.Headers[name]); why != "" {
			return endpoint.FieldError("headers."+endpoint.Clip(name), why)
		}
	}
	return nil
}
