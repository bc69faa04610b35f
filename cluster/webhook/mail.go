package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/queue"
)

// mailBatchWindow is the time for which an event waits for others to share a
// mail. It is shorter if the webhook's timeout requires it.
const mailBatchWindow = 3 * time.Second

// MailServers finds the mail servers of webhooks.
type MailServers interface {
	// Relay returns the mail server of a connection of type smtp and the
	// sender's address. Its error is shown in the delivery log.
	Relay(namespace, connection string) (server *mail.Server, from string, err error)
}

// EventDetailSource returns details about events.
type EventDetailSource interface {
	// Account returns the known details. They are empty if the task or run was
	// deleted.
	Account(e *outbox.Event) EventDetails
	// Filter returns the events that a webhook selects.
	Filter(namespace, webhook string) command.HookFilter
}

// EventDetails holds details of an event's task or run.
type EventDetails struct {
	Name     string // the name that people see instead of MODULE.TASK, if it has one
	Workflow string
	Error    string // message of its error
	// Run is the workflow run to which the task belongs, also if it is an item of a map. Step is the task's node in that
	// run, or the node that made the run fail.
	Run  queue.ID
	Step string
	// Item is the index of a map's item, or empty.
	Item        string
	LogicalDate int64 // of Run, or 0
	Arguments   string
	// TaskFailed reports that a run has failed because one of its tasks has.
	TaskFailed bool
}

// MailSender delivers events by mail. Events within a few seconds share a mail,
// so that a hundred failures do not cause a hundred mails.
type MailSender struct {
	Sender   *mail.Sender
	Relays   MailServers
	Accounts EventDetailSource
	// Page is the URL of the web UI, or "" if it is not known.
	Page string

	mu   sync.Mutex
	open map[hookName]*mailBatch // mails that further events can join
}

// mailBatch is a mail with its events.
type mailBatch struct {
	deliveries []*Delivery
	full       chan struct{}
	sent       chan struct{}
	receipt    DeliveryResult // valid once sent is closed
}

// Send implements Sender. It returns when the mail with the event was sent.
func (m *MailSender) Send(ctx context.Context, p *Delivery) DeliveryResult {
	b, first := m.join(p)
	if first {
		m.collect(ctx, p, b)
		b.receipt = m.deliver(ctx, b.deliveries)
		close(b.sent)
	}
	select {
	case <-b.sent:
		return b.receipt
	case <-ctx.Done():
		return DeliveryResult{Err: ctx.Err()}
	}
}

// join adds an event to a waiting mail or starts a new one.
func (m *MailSender) join(p *Delivery) (b *mailBatch, first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name := hookName{p.Namespace, p.Name}
	b = m.open[name]
	first = b == nil || b.deliveries[0].Webhook.URL != p.Webhook.URL || b.deliveries[0].Webhook.Connection != p.Webhook.Connection
	if first {
		b = &mailBatch{full: make(chan struct{}), sent: make(chan struct{})}
		if m.open == nil {
			m.open = map[hookName]*mailBatch{}
		}
		m.open[name] = b
	}
	b.deliveries = append(b.deliveries, p)
	if len(b.deliveries) >= int(p.Webhook.Concurrency) {
		delete(m.open, name)
		close(b.full)
	}
	return b, first
}

// collect waits until a mail is full or its time has passed.
func (m *MailSender) collect(ctx context.Context, p *Delivery, b *mailBatch) {
	select {
	case <-b.full:
	case <-time.After(min(mailBatchWindow, time.Duration(p.Webhook.Timeout)/2)):
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if name := (hookName{p.Namespace, p.Name}); m.open[name] == b {
		delete(m.open, name)
	}
}

// deliver writes and sends a mail. After a failure, all its events get the same
// pause, so that they share a mail again.
func (m *MailSender) deliver(ctx context.Context, parcels []*Delivery) (r DeliveryResult) {
	slices.SortFunc(parcels, func(a, b *Delivery) int {
		return cmp.Or(cmp.Compare(a.Event.Index, b.Event.Index), cmp.Compare(a.Event.N, b.Event.N))
	})
	p := parcels[0]
	defer func() {
		if r.Err != nil {
			highest := slices.MaxFunc(parcels, func(a, b *Delivery) int { return cmp.Compare(a.Attempt, b.Attempt) }).Attempt
			r.After = min(firstRest<<min(max(highest, 1)-1, 12), longRest)
		}
	}()
	to, err := command.MailTo(p.Webhook.URL)
	if err != nil {
		return DeliveryResult{Err: err}
	}
	server, from, err := m.Relays.Relay(p.Namespace, p.Webhook.Connection)
	if err != nil {
		return DeliveryResult{Err: err}
	}
	subject, text := m.write(parcels)
	status, err := m.Sender.Send(ctx, server, &mail.Message{ID: mailID(parcels), From: from, To: to, Subject: subject, Text: text})
	if err != nil {
		err = fmt.Errorf("%s: %w", server.Host, err)
	}
	return DeliveryResult{Status: status, Err: err}
}

// mailID returns the same id for the same events, so that mail programs show a
// repeated mail only once.
func mailID(parcels []*Delivery) string {
	h := sha256.New()
	for _, p := range parcels {
		h.Write([]byte(strconv.Quote(p.Namespace) + strconv.Quote(p.Name) + EventID(&p.Event) + "\n"))
	}
	return "windrow." + hex.EncodeToString(h.Sum(nil)[:16])
}
