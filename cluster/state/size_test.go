package state

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// The sink of these tests panics at a record that is too large, so the tests
// only need to write.

// TestSignals_areBounded sends the largest signals for which no node waits.
func TestSignals_areBounded(t *testing.T) {
	n := step("wait")
	n.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, n)
	r.start(1)
	kept := 0
	for i := range 20 {
		x := r.entry(&command.Answer{Namespace: "default", Run: runNo(1), Signal: fmt.Sprint("s", i), Result: bytes.Repeat([]byte("1"), queue.MaxInline)})
		switch code := x.Results[0].Code; {
		case code == command.OK:
			kept++
		case code != command.CodeConflict || !strings.Contains(x.Results[0].Detail, "512 KiB"):
			t.Fatalf("signal %d: %+v", i, x.Results[0])
		}
	}
	if kept != queue.MaxSignals/queue.MaxInline-1 {
		t.Errorf("%d signals are kept", kept)
	}
	r.m.WriteChanges()
}

// TestAttempts_leaveBoundedRecords lets a task fail repeatedly and write a long
// log each time. Its record must stop growing, and only the newest attempts may
// remain.
func TestAttempts_leaveBoundedRecords(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	input := "sha256:input"
	a := r.submit(1, func(q *queue.Spec, c *command.Call) {
		q.Retry = queue.Retry{Given: true, Max: 1_000_000, FactorMil: 1000}
		c.Blobs = []string{"sha256:file", input}
	}).Effects.Assigned[0]
	fail := func(n int) {
		digest := fmt.Sprintf("sha256:%064x", n)
		x := r.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: a.ID, Fence: a.Fence, Blobs: []string{digest},
			Outcome: queue.Outcome{Error: &queue.Error{Type: queue.ErrTrap}, LogLen: 5000, LogBlob: digest}}}})
		for len(x.Effects.Assigned) == 0 {
			r.now += 1e9
			x = r.entry(&command.Continue{})
		}
		a = x.Effects.Assigned[0]
	}
	size := func() int {
		r.m.WriteChanges()
		return len(r.sink[string(keys.Live(a.ID))])
	}
	for n := range 2 * queue.MaxTaskBlobs {
		fail(n)
	}
	before := size()
	for n := range 500 {
		fail(10_000 + n)
	}
	if now := size(); now > before+10 {
		t.Errorf("the task's record has %d bytes after some attempts, %d after 500 more", before, now)
	}
	attempts := 0
	for k := range r.sink {
		if strings.HasPrefix(k, string(keys.Attempt(a.ID, 0))) {
			attempts++
			record, err := codec.Decode[queue.Attempt](r.sink[k])
			if err != nil || !r.m.Referenced(record.LogBlob) {
				t.Errorf("attempt %d has lost its log: %v", record.Number, err)
			}
		}
	}
	if attempts != queue.MaxAttempts || !r.m.Referenced(input) || r.m.Referenced(fmt.Sprintf("sha256:%064x", 1)) {
		t.Errorf("%d attempts are kept; input %v, first log %v", attempts, r.m.Referenced(input), r.m.Referenced(fmt.Sprintf("sha256:%064x", 1)))
	}
	if n := len(r.m.Blobs()) - 1; n != queue.MaxTaskBlobs { // one blob is the module
		t.Errorf("%d blobs are referred to", n)
	}
}

// TestPastRuns_haveBoundedNames creates workflows with long node names whose
// runs depend on past ones.
func TestPastRuns_haveBoundedNames(t *testing.T) {
	for _, c := range []struct {
		nodes, name int
		code        command.Code
	}{{4000, 120, command.OK}, {10_000, 104, command.CodeTooLarge}} {
		r := newFlowRig(t, command.WorkflowOptions{}, step("x"))
		r.m.WriteChanges()
		if got := r.putNames(c.nodes, c.name); got.Code != c.code {
			t.Fatalf("%d names of %d bytes: %+v", c.nodes, c.name, got)
		}
		if c.code != command.OK {
			continue
		}
		r.start(1)
		r.drain()
		r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
		r.drain()
		r.m.WriteChanges()
	}
}

// putNames stages a workflow with this number of nodes. Their names have the
// given length in bytes.
func (r *flowRig) putNames(nodes, name int) command.Result {
	plan, stage := runNo(200), id(99)
	parts := uint32(0)
	for from := 0; from < nodes; from += 1000 {
		p := command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
		for i := from; i < min(from+1000, nodes); i++ {
			n := step(fmt.Sprintf("%0*d", name, i))
			n.Call.Payload = nil
			if i == 0 {
				n.Past = workflow.PastSame
			}
			p.Nodes = append(p.Nodes, n)
		}
		r.do(&command.Stage{Namespace: "default", Stage: stage, Part: parts, Runs: []command.NewRun{{ID: plan, Kind: command.KindWorkflow, Part: p}}})
		parts++
	}
	f := command.WorkflowOptions{Plan: plan, TTL: 3600e9}
	x := r.entry(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "etl", Digest: "2", Body: []byte("{}"), Workflow: &f,
		Stage: stage, Parts: parts})
	return x.Results[0]
}

// TestDocuments_areBounded creates documents of every kind in which one part is
// too large.
func TestDocuments_areBounded(t *testing.T) {
	r := newRig(t)
	large := make([]byte, queue.MaxDocument)
	for _, c := range []command.PutDocument{
		{Kind: command.KindRoutes, Body: large},
		{Kind: command.KindModule, Digest: "sha256:01", Body: large},
		{Kind: command.KindModule, Digest: "sha256:02", Attributes: command.Attributes{Tasks: []string{string(large)}}},
		{Kind: command.KindWorkflow, Digest: "1", Body: large},
		{Kind: command.KindSchedule, Digest: "1", Attributes: command.Attributes{RunTemplate: large}},
		{Kind: command.KindWebhook, Body: large},
		{Kind: command.KindVariable, Body: large},
	} {
		c.Namespace, c.Name = "default", "large"
		if x := r.entry(&c); x.Results[0].Code != command.CodeTooLarge {
			t.Errorf("%s: %+v", c.Kind, x.Results[0])
		}
	}
	r.do(&command.PutDocument{Kind: command.KindRoutes, Namespace: "default", Name: "routes", Body: large[:queue.MaxDocument-200]})
}

// TestRecordKinds_areDocumented checks that DESIGN.md lists the size of every
// kind of record.
func TestRecordKinds_areDocumented(t *testing.T) {
	source, err := os.ReadFile("keys/keys.go")
	if err != nil {
		t.Fatal(err)
	}
	design, err := os.ReadFile("DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(design), "## Records and their limits")
	table, _, _ = strings.Cut(table, "\n## ")
	kinds := regexp.MustCompile(`(?m)^\t(Kind\w+) += '(.)'`).FindAllStringSubmatch(string(source), -1)
	if len(kinds) < 30 {
		t.Fatalf("found %d kinds of records", len(kinds))
	}
	for _, k := range kinds {
		if !regexp.MustCompile("(?m)^\\|[^|]*`" + regexp.QuoteMeta(k[2]) + "`").MatchString(table) {
			t.Errorf("%s is missing from the table of records: add its limit", k[1])
		}
	}
}
