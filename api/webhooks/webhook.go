package webhooks

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/settings"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// webhookOf converts a webhook to the form that clients see.
func webhookOf(d *command.Document, o *command.Outbox) wire.Webhook {
	var body command.Webhook
	_ = json.Unmarshal(d.Body, &body) // valid, because putWebhook wrote it
	f := &d.Attributes.Hook
	return wire.Webhook{Name: d.Name, Version: d.Version, URL: body.URL, Connection: body.Connection, Events: f.Events, Tasks: f.Tasks, Queues: f.Queues,
		Labels: body.Labels, Signed: body.Signed,
		Headers: body.Headers, Active: !d.Attributes.Paused && o.Disabled == "", Disabled: o.Disabled, Timeout: wire.Duration(body.Timeout),
		MaxAttempts: body.MaxAttempts, MaxAge: wire.Duration(body.MaxAge), Concurrency: body.Concurrency,
		Pending: o.Pending, Delivered: o.Delivered, GivenUp: o.GivenUp, Dropped: o.Dropped, UpdatedAt: endpoint.TimeAt(d.CreatedAt)}
}

// listWebhooks returns all webhooks of a namespace, by name.
func (h *Handlers) listWebhooks(req *endpoint.Request) error {
	return endpoint.SendList(req, h.backend.Outboxes(req.Namespace), func(o *command.Outbox) (string, wire.Webhook) {
		d, _ := h.backend.Document(command.KindWebhook, o.Namespace, o.Name, 0)
		d.Name = o.Name
		return o.Name, webhookOf(&d, o)
	})
}

// getWebhook returns a webhook without its secret.
func (h *Handlers) getWebhook(req *endpoint.Request) error {
	return h.sendWebhook(req, http.StatusOK, req.Namespace, req.Name)
}

func (h *Handlers) sendWebhook(req *endpoint.Request, status int, namespace, name string) error {
	d, ok := h.backend.Document(command.KindWebhook, namespace, name, 0)
	if !ok {
		return noWebhook(namespace, name)
	}
	o, _ := h.backend.Outbox(namespace, name)
	w := webhookOf(&d, &o)
	return req.Send(status, &w)
}

func noWebhook(namespace, name string) error {
	return refusal.New(wire.CodeNotFound, "no webhook %q in namespace %q: create it with PUT /v1/webhooks/%s", name, namespace, name)
}

// putWebhook creates (201) or changes (200) a webhook.
func (h *Handlers) putWebhook(req *endpoint.Request) error {
	var ask wire.WebhookSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	put := &command.PutDocument{Kind: command.KindWebhook, Namespace: req.Namespace, Name: req.Name}
	body, err := checkWebhook(&ask, &put.Attributes)
	if err != nil {
		return err
	}
	switch {
	case body.Connection != "":
		err = h.checkMailConnection(req.Namespace, body.Connection)
	case !strings.HasPrefix(body.URL, command.TaskURL):
		if err = h.settings.CheckReachable("url", body.URL); err == nil {
			err = h.settings.CheckSecrets(req.Namespace, "url", body.URL)
		}
	}
	if err != nil {
		return err
	}
	status, err := req.Replace(put, func(d *command.Document) ([]byte, error) {
		var old command.Webhook
		if d != nil {
			if err := json.Unmarshal(d.Body, &old); err != nil {
				return nil, fmt.Errorf("read webhook %s: %w", req.Name, err)
			}
		}
		if err := h.sealWebhook(req.Namespace, req.Name, &ask, &old, body); err != nil {
			return nil, err
		}
		return json.Marshal(body)
	})
	if err != nil {
		return err
	}
	return h.sendWebhook(req, status, req.Namespace, req.Name)
}

// checkMailConnection checks that a connection can send mail.
func (h *Handlers) checkMailConnection(namespace, name string) error {
	d, ok := h.backend.Document(command.KindConnection, namespace, name, 0)
	if !ok {
		return endpoint.FieldError("connection",
			fmt.Sprintf("connection %q does not exist in namespace %q: create it with PUT /v1/connections/%s", endpoint.Clip(name), namespace, endpoint.Clip(name)))
	}
	b, err := settings.ReadConnection(&d)
	if err != nil {
		return err
	}
	if b.Type != command.SMTPConnection {
		return endpoint.FieldError("connection", fmt.Sprintf("connection %s has type %s, but mail needs type %s", name, b.Type, command.SMTPConnection))
	}
	if _, err := b.MailServer(); err != nil {
		return endpoint.FieldError("connection", fmt.Sprintf("connection %s cannot be used: %v", name, err))
	}
	return nil
}

// sealWebhook encrypts the secrets of a webhook. Secrets that the request
// leaves out keep their old values, but only if the host stays the same.
// Otherwise somebody could change the URL and receive the secrets.
func (h *Handlers) sealWebhook(namespace, name string, ask *wire.WebhookSettings, old, body *command.Webhook) error {
	if body.Connection != "" {
		return nil // the connection has its own secrets
	}
	var secrets command.WebhookSecrets
	keepsSecret := ask.Secret == nil && old.Signed
	keepsHeaders := ask.Headers == nil && len(old.Headers) > 0 || slices.Contains(slices.Collect(maps.Values(ask.Headers)), wire.Masked)
	if old.Sealed != "" && (keepsSecret || keepsHeaders) {
		if old.Target() != body.Target() {
			return endpoint.FieldError("url",
				"the host has changed, and secrets are never sent to a new host: set secret and headers again, or \"\" and {} to remove them")
		}
		raw, err := h.backend.Unseal(old.Sealed, command.KindWebhook, namespace, name, old.Target())
		if err != nil {
			return err
		}
		if err := json.Unmarshal(raw, &secrets); err != nil {
			return fmt.Errorf("read the secret of webhook %s: %w", name, err)
		}
	}
	if ask.Secret != nil {
		secrets.Secret = *ask.Secret
	}
	if ask.Headers != nil {
		headers, err := settings.UnmaskHeaders(ask.Headers, secrets.Headers)
		if err != nil {
			return err
		}
		secrets.Headers = headers
	}
	body.Signed, body.Headers, body.Sealed = secrets.Secret != "", settings.SortedNames(secrets.Headers), ""
	if !body.Signed && len(body.Headers) == 0 {
		return nil
	}
	raw, err := json.Marshal(&secrets) //nolint:gosec // to be sealed
	if err != nil {
		return err
	}
	body.Sealed, err = h.backend.Seal(raw, command.KindWebhook, namespace, name, body.Target())
	return err
}

// deleteWebhook deletes a webhook with its undelivered events.
func (h *Handlers) deleteWebhook(req *endpoint.Request) error {
	if _, err := req.Delete(command.KindWebhook, req.Name); err != nil {
		return err
	}
	return req.SendNothing()
}

// testWebhook sends a test event.
func (h *Handlers) testWebhook(req *endpoint.Request) error {
	_, index, err := req.Propose(&command.PingWebhook{Namespace: req.Namespace, Name: req.Name, Idem: req.Idempotency})
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return h.sendWebhook(req, http.StatusAccepted, req.Namespace, req.Name)
}

// listDeliveries returns the latest delivery attempts.
func (h *Handlers) listDeliveries(req *endpoint.Request) error {
	if _, ok := h.backend.Outbox(req.Namespace, req.Name); !ok {
		return noWebhook(req.Namespace, req.Name)
	}
	all, err := h.backend.Deliveries(req.Namespace, req.Name)
	if err != nil {
		return err
	}
	list := make([]wire.WebhookDelivery, 0, len(all))
	for i := range all {
		a := &all[i]
		list = append(list, wire.WebhookDelivery{Event: fmt.Sprintf("%d-%d", a.Index, a.N), Type: a.Type, Attempt: a.Attempt, State: a.End.String(),
			At: endpoint.TimeAt(a.At), TookMS: float64(a.Took) / float64(time.Millisecond), Status: a.Status, Error: a.Error})
	}
	return endpoint.SendPage(req, list, "")
}
