package node

import (
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cluster/webhook"
	"github.com/windrow-dev/windrow/internal/egress"
)

// Limits for the request of a webhook. Only the status of the response matters.
const (
	webhookTimeout     = time.Minute
	maxWebhookResponse = 64 << 10
)

// httpSender returns the sender that delivers webhooks while this node leads.
func (n *Node) httpSender() *webhook.HTTPSender {
	client := egress.Client(egress.Options{Guard: n.egress, Timeout: webhookTimeout, Body: maxWebhookResponse})
	n.onClose("webhooks", func() error { client.CloseIdleConnections(); return nil })
	return &webhook.HTTPSender{Client: client, Keys: n.secrets.Keys, Secret: n.secrets.Value, Mail: n.mailSender(),
		Details: eventDetails{n.server.State, n.submitter}, Page: n.cfg.pageURL(),
		Tasks: &webhook.TaskSender{Submitter: n.submitter, Proposer: n.server.AsLeader(), Labels: n.currentMachine().Labels}}
}

// Outboxes implements webhook.Outboxes.
func (p currentMachine) Outboxes() []command.Outbox { return p.Machine().Outboxes() }

// Webhook implements webhook.Outboxes.
func (p currentMachine) Webhook(namespace, name string) (w command.Webhook, version uint32, ok bool) {
	d, ok := p.Machine().Document(command.KindWebhook, namespace, name, 0)
	if !ok || json.Unmarshal(d.Body, &w) != nil { // the API has written it
		return command.Webhook{}, 0, false
	}
	return w, d.Version, true
}

// Labels implements webhook.Outboxes.
func (p currentMachine) Labels(e *outbox.Event) (labels map[string]string, err error) {
	if !e.Run {
		raw, err := p.State.Labels(e.ID)
		if err != nil || raw == nil {
			return nil, err
		}
		return labels, json.Unmarshal(raw, &labels)
	}
	v, _, err := p.Run(e.Namespace, e.ID)
	if err != nil || v.Meta == nil {
		return nil, err
	}
	return submit.LabelsOfRun(v.Meta)
}
