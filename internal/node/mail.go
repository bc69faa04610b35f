package node

import (
	"net/url"
	"strings"

	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/webhook"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/queue"
)

// mailSender returns the sender that delivers webhooks by mail while this node
// leads.
func (n *Node) mailSender() *webhook.MailSender {
	return &webhook.MailSender{Sender: &mail.Sender{Guard: n.egress}, Relays: n.secrets, Accounts: n.currentMachine(), Page: n.cfg.pageURL()}
}

// pageURL returns the URL of the web UI if the operator has configured it. The
// address that the node listens on is often not reachable for users.
func (c *Config) pageURL() string {
	switch {
	case c.AdvertiseHTTP == "", strings.Contains(c.AdvertiseHTTP, "://"):
		return c.AdvertiseHTTP
	case c.TLSCert != "":
		return (&url.URL{Scheme: "https", Host: c.AdvertiseHTTP}).String()
	}
	return (&url.URL{Scheme: "http", Host: c.AdvertiseHTTP}).String()
}

// Account implements webhook.EventDetailSource. It leaves out details that it
// cannot read, because an incomplete mail is better than none.
func (p currentMachine) Account(e *outbox.Event) (a webhook.EventDetails) {
	if e.Ping || e.ID.IsZero() {
		return a
	}
	fault := func(err *queue.Error) {
		if err != nil {
			a.Error = err.Message
		}
	}
	if e.Run || e.InRun {
		if v, ok, err := p.State.Run(e.Namespace, e.ID.Run()); ok && err == nil {
			if a.Workflow = v.Workflow; e.Run {
				fault(v.Error)
			}
		}
	}
	if !e.Run && e.Schedule == 0 {
		if d, ok, err := p.State.Task(e.Namespace, e.ID); ok && err == nil {
			if a.Name = d.Shadow; e.Error != "" {
				fault(d.Error)
			}
		}
	}
	return a
}
