package metrics

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

var update = flag.Bool("update", false, "write docs/reference/metrics.md anew")

const document = "../../docs/reference/metrics.md"

type source struct{ queues int }

func (s source) QueueSizes() (list []queue.QueueView) {
	for i := range s.queues {
		list = append(list, queue.QueueView{Namespace: "n", Name: fmt.Sprintf("q%04d", i), Pending: 1})
	}
	return list
}

func (s source) Webhooks() (list []Webhook) {
	for i := range s.queues {
		list = append(list, Webhook{Namespace: "n", Name: fmt.Sprintf("w%04d", i), Pending: 2})
	}
	return list
}

func (s source) Quotas() (list []Quota) {
	for i := range s.queues {
		list = append(list, Quota{Namespace: fmt.Sprintf("n%04d", i), Name: "tasks", Used: 3, Limit: 9}, Quota{Namespace: fmt.Sprintf("n%04d", i), Name: "running", Used: 1})
	}
	return list
}

func (source) Workers() []queue.WorkerView { return []queue.WorkerView{{Running: 4, Outstanding: 1}} }
func (source) Now() int64                  { return 0 }
func (source) Figures() Figures            { return Figures{Leader: true, HeapLimit: 1} }

func withTLS() NodeFigures { return NodeFigures{CertificateExpiry: time.Unix(1, 0)} }

func text(t *testing.T, s *Set) string {
	t.Helper()
	var b bytes.Buffer
	if err := s.Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestMetrics_areAllWritten(t *testing.T) {
	s := New(withTLS, source{queues: 1})
	s.Moved(queue.Success, "")
	s.Moved(queue.Failure, queue.ErrTrap)
	s.Moved(queue.Failure, "MyOwnError")
	s.Answered("POST", "/v1/tasks", 202, time.Millisecond)
	s.Attempted("failed", time.Second)
	s.Panicked("events")
	s.SpansExported(3, 2)
	s.Attempted(Delivered, 2*time.Second)
	out := text(t, s)
	for _, m := range List {
		if !strings.Contains(out, "# HELP "+m.Name+" ") {
			t.Errorf("%s is on the list and not written", m.Name)
		}
	}
	for _, line := range []string{`windrow_task_transitions_total{state="failure"} 2`, `windrow_task_failures_total{type="guest"} 1`,
		`windrow_http_requests_total{code="202",method="POST",route="/v1/tasks"} 1`, "windrow_leader 1",
		`windrow_trace_spans_total{result="dropped"} 2`, `windrow_webhook_attempts_total{result="failed"} 1`,
		"windrow_webhook_delivery_seconds_sum 2", `windrow_webhook_pending{namespace="n",webhook="w0000"} 2`,
		`windrow_quota_used{namespace="n0000",quota="running"} 1`, `windrow_quota_limit{namespace="n0000",quota="tasks"} 9`} {
		if !strings.Contains(out, line) {
			t.Errorf("no line %s", line)
		}
	}
	for _, name := range regexp.MustCompile(`(?m)^# HELP (windrow_\w+)`).FindAllStringSubmatch(out, -1) {
		found := false
		for _, m := range List {
			found = found || m.Name == name[1]
		}
		if !found {
			t.Errorf("%s is written and not on the list", name[1])
		}
	}
}

func TestMetrics_limitNames(t *testing.T) {
	out := text(t, New(withTLS, source{queues: MaxNamed + 50}))
	if n := strings.Count(out, "\nwindrow_queue_pending{"); n != MaxNamed+1 {
		t.Errorf("%d queues are told apart", n)
	}
	if !strings.Contains(out, `windrow_queue_pending{namespace="",queue="other"} 50`) {
		t.Error("the rest is not counted")
	}
	if n := strings.Count(out, "\nwindrow_webhook_pending{"); n != MaxNamed+1 || !strings.Contains(out, `windrow_webhook_pending{namespace="",webhook="other"} 100`) {
		t.Errorf("%d webhooks are told apart, or the rest is not counted", n)
	}
}

func TestQuotasOfManyNamespaces_areBounded(t *testing.T) {
	out := text(t, New(withTLS, source{queues: MaxNamed + 50}))
	if n := strings.Count(out, "\nwindrow_quota_used{"); n != 2*(MaxNamed+1) || !strings.Contains(out, `windrow_quota_used{namespace="",quota="tasks"} 150`) {
		t.Errorf("%d quotas are told apart, or the rest is not counted", n)
	}
	if n := strings.Count(out, "\nwindrow_quota_limit{"); n != MaxNamed {
		t.Errorf("%d limits are shown", n)
	}
}

// TestDocs_areCurrent compares docs/reference/metrics.md with the metrics. With
// -update, it writes the file.
func TestDocs_areCurrent(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Metrics\n\nServers report on the cluster and on themselves. A worker reports only on its own process, disk, sandbox,\ncertificate and traces. " +
		"Every node exposes its Prometheus metrics at `/metrics`:\n\n```sh\ncurl -s http://127.0.0.1:8080/metrics | grep windrow_queue\n```\n\n" +
		"Metric names and labels are stable, although new ones may be added. " +
		"You also get the standard Go and process metrics\n(`go_…`, `process_…`).\n\n| Metric | Kind | Labels | Meaning |\n| --- | --- | --- | --- |\n")
	for _, m := range List {
		labels := "–"
		if len(m.Labels) > 0 {
			labels = "`" + strings.Join(m.Labels, "`, `") + "`"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", m.Name, m.Kind, labels, m.Help)
	}
	if *update {
		if err := os.WriteFile(document, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(document)
	if err != nil || string(have) != b.String() {
		t.Errorf("docs/reference/metrics.md is not the list as it is; run: go test ./node/metrics -update (%v)", err)
	}
}

// TestMoved_everyState counts transitions to every state, and to one that only
// a newer version knows.
func TestMoved_everyState(t *testing.T) {
	s := New(withTLS, source{})
	for to := range 256 {
		s.Moved(queue.State(to), "")
	}
	out := text(t, s)
	for to := queue.Pending; to.String() != ""; to++ {
		if line := fmt.Sprintf("windrow_task_transitions_total{state=%q} 1", to); !strings.Contains(out, line) {
			t.Errorf("no line %s", line)
		}
	}
}
