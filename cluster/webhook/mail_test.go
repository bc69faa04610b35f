package webhook

import (
	"errors"
	"mime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	"github.com/windrow-dev/windrow/queue"
)

// desk returns the same mail server and the same details for everything.
type desk struct {
	server *mail.Server
	known  EventDetails
	events []string
}

func (d desk) Relay(_, connection string) (*mail.Server, string, error) {
	if connection != "mail" {
		return nil, "", errors.New("no such connection")
	}
	return d.server, "windrow@example.com", nil
}

func (d desk) Filter(string, string) command.HookFilter { return command.HookFilter{Events: d.events} }

func (d desk) Account(*outbox.Event) EventDetails { return d.known }

func mailParcel(n uint32, change func(*Delivery)) *Delivery {
	p := &Delivery{Namespace: "default", Name: "ops", Attempt: 1,
		Webhook: command.Webhook{URL: "mailto:ops@example.com", Connection: "mail", Timeout: int64(time.Minute), Concurrency: 100},
		Event: outbox.Event{Index: 42, N: n, Time: 1795599000e9, Transition: entry.Transition{ID: queue.ID{1, 15: byte(n)}, Namespace: "default", Queue: "q", Task: "mod.main",
			To: queue.Failure, Attempt: 3, Error: "trap"}}}
	if change != nil {
		change(p)
	}
	return p
}

func TestWhatMailSays(t *testing.T) {
	task := queue.ID{1, 15: 1}
	for name, x := range map[string]struct {
		parcels []*Delivery
		account EventDetails
		subject string
		text    []string
	}{
		"a task": {[]*Delivery{mailParcel(1, nil)}, EventDetails{Error: "unreachable\nat main"}, "[windrow] Task mod.main failed: trap",
			[]string{"Task mod.main failed\n\n  Error     trap: unreachable\n            at main\n  Task      " + task.String() +
				"\n  Queue     q\n  Attempt   3\n  Time      2026-11-25 09:30:00 UTC\n",
				"More      https://there/#/tasks/" + task.String() + "\n", "Sent by the webhook ops in namespace default."}},
		"a task with a name, of a workflow elsewhere": {[]*Delivery{mailParcel(1, func(p *Delivery) { p.Namespace, p.Event.InRun = "team a", true })}, EventDetails{Name: "nightly", Workflow: "etl"},
			"[windrow/team a] Task nightly failed: trap", []string{"Workflow  etl\n", "Run       " + task.Run().String(), "Calls     mod.main\n", task.String() + "?ns=team+a\n"}},
		"a workflow": {[]*Delivery{mailParcel(1, func(p *Delivery) { p.Event.Run, p.Event.Task, p.Event.Error = true, "workflow", "" })}, EventDetails{Workflow: "etl", Error: "task x has failed"},
			"[windrow] Workflow etl failed", []string{"Error     task x has failed\n", "/#/runs/"}},
		"a canvas": {[]*Delivery{mailParcel(1, func(p *Delivery) {
			p.Event.Run, p.Event.Task, p.Event.To, p.Event.Error = true, "chain", queue.Success, ""
		})}, EventDetails{},
			"[windrow] Run of a chain succeeded", nil},
		"a schedule": {[]*Delivery{mailParcel(1, func(p *Delivery) {
			p.Event.ID, p.Event.Schedule, p.Event.Task, p.Event.Error = queue.ID{}, entry.EventMissed, "nightly", ""
		})}, EventDetails{},
			"[windrow] Schedule nightly missed ticks", nil},
		"a test": {[]*Delivery{mailParcel(1, func(p *Delivery) { p.Event = outbox.Event{Ping: true} })}, EventDetails{}, "[windrow] This webhook works", nil},
		"several": {[]*Delivery{mailParcel(1, func(p *Delivery) { p.Event.To = queue.Revoked }), mailParcel(2, nil), mailParcel(3, nil)}, EventDetails{},
			"[windrow] 2 tasks failed, 1 task revoked", []string{"Task mod.main revoked\n", "Task mod.main failed\n"}},
		"too much": {[]*Delivery{mailParcel(1, func(p *Delivery) { p.Event.Error = strings.Repeat("ü", 5000) })}, EventDetails{},
			"[windrow] Task mod.main failed: " + strings.Repeat("ü", 64) + "…", nil},
	} {
		m := &MailSender{Accounts: desk{known: x.account}, Page: "https://there/"}
		subject, text := m.write(x.parcels)
		if subject != x.subject || len(text) > 3000 {
			t.Errorf("%s: subject %q, %d bytes", name, subject, len(text))
		}
		for _, part := range x.text {
			if !strings.Contains(text, part) {
				t.Errorf("%s: %q is not in\n%s", name, part, text)
			}
		}
	}
}

// TestMailGathers checks that a burst of events shares a mail, in their order,
// also after the mail server was away.
func TestMailGathers(t *testing.T) {
	var mu sync.Mutex
	away := errors.New("away")
	box := mailbox.Start(t, mailbox.Options{Refuse: func(string) error {
		mu.Lock()
		defer mu.Unlock()
		return away
	}})
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	m := &MailSender{Sender: &mail.Sender{Guard: egress.Guard{Allow: allow}, Roots: box.Roots}, Relays: desk{server: &mail.Server{Host: "127.0.0.1", Port: box.Port}}}
	burst := func(attempt uint32) []DeliveryResult {
		out := make([]DeliveryResult, 10)
		var all sync.WaitGroup
		for i := range out {
			all.Go(func() {
				out[i] = m.Send(t.Context(), mailParcel(uint32(i), func(p *Delivery) { p.Webhook.Concurrency, p.Attempt = 10, attempt+uint32(i%2) }))
			})
		}
		all.Wait()
		return out
	}
	for _, r := range burst(3) {
		if r.Err == nil || r.After != 8*time.Second {
			t.Errorf("while the server is away: %+v", r)
		}
	}
	mu.Lock()
	away = nil
	mu.Unlock()
	for _, r := range burst(4) {
		if r.Err != nil || r.Status != 250 {
			t.Errorf("%+v", r)
		}
	}
	mails := box.Mails()
	if len(mails) != 1 || !slices.Equal(mails[0].To, []string{"ops@example.com"}) {
		t.Fatalf("%d mails: %+v", len(mails), mails)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(mails[0].Header.Get("Subject"))
	if err != nil || subject != "[windrow] 10 tasks failed" {
		t.Errorf("subject %q, %v", subject, err)
	}
	at := 0
	for i := range 10 {
		next := strings.Index(mails[0].Text, queue.ID{1, 15: byte(i)}.String())
		if next < at {
			t.Errorf("event %d stands at %d, after %d:\n%s", i, next, at, mails[0].Text)
		}
		at = next
	}
}

// TestMailDoesNotWaitForever checks that a single event is sent alone.
func TestMailDoesNotWaitForever(t *testing.T) {
	m := &MailSender{Relays: desk{}}
	for _, concurrency := range []uint32{1, 100} {
		p := mailParcel(1, func(p *Delivery) {
			p.Webhook.Concurrency, p.Webhook.Connection, p.Webhook.Timeout = concurrency, "gone", int64(50*time.Millisecond)
		})
		if r := m.Send(t.Context(), p); r.Err == nil || r.Err.Error() != "no such connection" || r.After != time.Second {
			t.Errorf("%+v", r)
		}
		if len(m.open) != 0 {
			t.Errorf("%d mails are still open", len(m.open))
		}
	}
}
