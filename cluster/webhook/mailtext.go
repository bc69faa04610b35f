package webhook

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue"
)

// happened maps event types to readable texts. Other types use their names.
var happened = map[string]string{
	"task.pending": "queued", "task.received": "received by a worker",
	"task.retry": "failed, will be retried", "task.success": "succeeded", "task.failure": "failed",
	"task.upstream_failed": "not run because an upstream task failed", "task.deferred": "waiting for other runs",
	"task.approval_requested": "waiting for approval",
	"run.running":             "started", "run.success": "succeeded",
	"schedule.skipped": "skipped a tick", "schedule.missed": "missed ticks", "schedule.failed": "failed to start its run",
}

const mailTime = "2006-01-02 15:04:05 MST"

// Limits for quoted texts in a mail.
const (
	maxSubject   = 150
	maxErrorText = 2000
)

// write returns the subject and text of a mail. The subject names a single
// event, or the number of events of each type. The text describes each event.
func (m *MailSender) write(deliveries []*Delivery) (subject, text string) {
	p := deliveries[0]
	var b strings.Builder
	var workflows []string
	for _, p := range deliveries {
		a := EventDetails{}
		if m.Accounts != nil {
			a = m.Accounts.Account(&p.Event)
		}
		if !slices.Contains(workflows, a.Workflow) {
			workflows = append(workflows, a.Workflow)
		}
		line := headline(&p.Event, &a)
		if subject == "" {
			subject = line
			if detail := cmp.Or(p.Event.Error, p.Event.Subject); detail != "" {
				subject += ": " + detail
			}
		}
		b.WriteString(line + "\n\n")
		m.facts(&b, p, &a)
		b.WriteString("\n")
	}
	if len(deliveries) > 1 {
		subject = countTypes(deliveries)
		if len(workflows) == 1 && workflows[0] != "" {
			subject += " in workflow " + workflows[0]
		}
		b.WriteString("\n")
	}
	from := "windrow"
	if p.Namespace != queue.DefaultNamespace {
		from += "/" + p.Namespace
	}
	fmt.Fprintf(&b, "-- \nSent by the webhook %s in namespace %s.\n", p.Name, p.Namespace)
	return "[" + from + "] " + queue.Clip(subject, maxSubject), b.String()
}

func what(e *outbox.Event) string {
	typ := e.Type()
	if text, ok := happened[typ]; ok {
		return text
	}
	_, text, _ := strings.Cut(typ, ".")
	return strings.ReplaceAll(text, "_", " ")
}

// headline describes an event in one line.
func headline(e *outbox.Event, a *EventDetails) string {
	switch {
	case e.Ping:
		return "This webhook works"
	case e.Schedule != 0:
		return "Schedule " + e.Task + " " + what(e)
	case e.Run && a.Workflow != "":
		return "Workflow " + a.Workflow + " " + what(e)
	case e.Run:
		return "Run of a " + e.Task + " " + what(e)
	case a.Item != "":
		return "Step " + a.Step + " of workflow " + a.Workflow + " " + what(e) + " for item " + a.Item
	case a.Step != "":
		return "Step " + a.Step + " of workflow " + a.Workflow + " " + what(e)
	case a.Name != "":
		return "Task " + a.Name + " " + what(e)
	}
	return "Task " + e.Task + " " + what(e)
}

// countTypes counts events by type: "7 tasks failed, 1 run succeeded".
func countTypes(deliveries []*Delivery) string {
	type kind struct{ family, what string }
	var order []kind
	count := map[kind]int{}
	for _, p := range deliveries {
		family, _, _ := strings.Cut(p.Event.Type(), ".")
		k := kind{family, what(&p.Event)}
		count[k]++
		if count[k] == 1 {
			order = append(order, k)
		}
	}
	slices.SortStableFunc(order, func(a, b kind) int { return count[b] - count[a] })
	parts := make([]string, len(order))
	for i, k := range order {
		parts[i] = fmt.Sprintf("%d %s %s", count[k], k.family, k.what)
		if count[k] > 1 {
			parts[i] = fmt.Sprintf("%d %ss %s", count[k], k.family, k.what)
		}
	}
	return strings.Join(parts, ", ")
}

// facts writes the details of an event and a link to the web UI.
func (m *MailSender) facts(b *strings.Builder, p *Delivery, a *EventDetails) {
	e := &p.Event
	row := func(name, value string) {
		if value != "" {
			fmt.Fprintf(b, "  %-9s %s\n", name, strings.ReplaceAll(queue.Clip(value, maxErrorText), "\n", "\n            "))
		}
	}
	fault := e.Error
	if a.Error != "" {
		fault = strings.TrimPrefix(fault+": "+a.Error, ": ")
	}
	row("Error", fault)
	var run string
	if (e.InRun || e.Run || e.Schedule != 0) && !e.ID.IsZero() {
		run = cmp.Or(a.Run, e.ID.Run()).String()
	}
	row("Question", e.Subject)
	row("Workflow", a.Workflow)
	if e.Run {
		row("Step", a.Step)
	}
	if a.LogicalDate != 0 {
		row("Date", time.Unix(0, a.LogicalDate).UTC().Format(mailTime))
	}
	row("Run", run)
	if !e.Ping && !e.Run && e.Schedule == 0 {
		row("Task", e.ID.String())
		if a.Arguments != "" {
			row("Calls", e.Task+"("+a.Arguments+")")
		} else if a.Name != "" {
			row("Calls", e.Task)
		}
		row("Queue", e.Queue)
		if e.Attempt > 0 {
			row("Attempt", fmt.Sprint(e.Attempt))
		}
	}
	row("Time", time.Unix(0, e.Time).UTC().Format(mailTime))
	row("More", link(m.Page, p, a))
}

// link returns the URL of an event's task, run or step in the web UI at page. It is empty if there is none.
func link(page string, p *Delivery, a *EventDetails) string {
	e := &p.Event
	if page == "" || e.Ping || e.ID.IsZero() {
		return ""
	}
	place := "tasks/" + e.ID.String()
	if e.Run || e.Schedule != 0 || a.Step != "" {
		place = "runs/" + cmp.Or(a.Run, e.ID.Run()).String()
	}
	query := url.Values{}
	if a.Step != "" {
		query.Set("node", a.Step)
	}
	if p.Namespace != queue.DefaultNamespace {
		query.Set("ns", p.Namespace)
	}
	return strings.TrimSuffix(strings.TrimSuffix(page, "/")+"/#/"+place+"?"+query.Encode(), "?")
}
