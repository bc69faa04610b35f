package node

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cluster/webhook"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/calltext"
)

// mailSender returns the sender that delivers webhooks by mail while this node
// leads.
func (n *Node) mailSender() *webhook.MailSender {
	return &webhook.MailSender{Sender: &mail.Sender{Guard: n.egress}, Relays: n.secrets, Accounts: eventDetails{n.server.State, n.submitter},
		Page: n.cfg.pageURL()}
}

// pageURL returns the URL of the web UI if the operator has configured it. The
// address that the node listens on is often not reachable for users, unless it serves only its own machine.
func (c *Config) pageURL() string {
	switch {
	case c.SignIn.PublicURL != "":
		return c.SignIn.PublicURL
	case c.AdvertiseHTTP == "" && c.TLSCert == "" && loopback(c.HTTPAddr) && !strings.HasSuffix(c.HTTPAddr, ":0"):
		return "http://" + c.HTTPAddr
	case c.AdvertiseHTTP == "", strings.Contains(c.AdvertiseHTTP, "://"):
		return c.AdvertiseHTTP
	case c.TLSCert != "":
		return (&url.URL{Scheme: "https", Host: c.AdvertiseHTTP}).String()
	}
	return (&url.URL{Scheme: "http", Host: c.AdvertiseHTTP}).String()
}

// eventDetails implements webhook.EventDetailSource. It leaves out details that it cannot read, because
// an incomplete mail is better than none.
type eventDetails struct {
	state     server.State
	submitter *submit.Submitter
}

// Account implements webhook.EventDetailSource.
func (d eventDetails) Account(e *outbox.Event) webhook.EventDetails {
	switch {
	case e.Ping || e.Schedule != 0:
		return webhook.EventDetails{}
	case e.Run:
		return d.ofRun(e)
	}
	return d.ofTask(e)
}

// Filter implements webhook.EventDetailSource.
func (d eventDetails) Filter(namespace, name string) command.HookFilter {
	doc, _ := d.state.Document(command.KindWebhook, namespace, name, 0)
	return doc.Attributes.Hook
}

func (d eventDetails) ofRun(e *outbox.Event) (a webhook.EventDetails) {
	v, ok, _ := d.state.Run(e.Namespace, e.ID)
	if !ok {
		return a
	}
	a.Workflow, a.LogicalDate = v.Workflow, v.LogicalDate
	if v.Error == nil || e.To != queue.Failure {
		return a
	}
	a.Error = v.Error.Message
	if n, ok, _ := d.state.NodeOf(v.Cause); ok && n.Run == v.ID {
		a.Step = n.Node
	}
	cause, _, _ := d.state.TaskState(e.Namespace, v.Cause)
	a.TaskFailed = cause.State == queue.Failure && v.Error.Reason.Code != "run_timeout"
	return a
}

func (d eventDetails) ofTask(e *outbox.Event) (a webhook.EventDetails) {
	v, ok, _ := d.state.TaskState(e.Namespace, e.ID)
	if !ok {
		return a
	}
	a.Name = v.Shadow
	if e.Error != "" && v.Error != nil {
		a.Error = v.Error.Message
	}
	if p := d.state.KnownArguments(v.ID); !v.Spec.IsNode() {
		a.Arguments = calltext.Short(&p, d.submitter.Parameters(&v.Spec))
	}
	if n, ok, _ := d.state.NodeOf(v.ID); ok {
		a.Run = n.Run
		a.Workflow = n.Workflow
		a.Step = n.Node
		a.LogicalDate = n.LogicalDate
	}
	if run, ok, _ := d.state.Run(e.Namespace, v.Run); ok && run.Parent.Run() == a.Run {
		items, _ := d.state.ItemTasks(e.Namespace, run.Parent)
		if i := slices.Index(items, v.ID); i >= 0 {
			a.Item = strconv.Itoa(i)
		}
	}
	return a
}
