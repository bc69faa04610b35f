package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestMailTellsOfFailures verifies that several failures lead to one e-mail,
// which contains the errors and a link to each task. A failed item of a map is one entry.
func TestMailTellsOfFailures(t *testing.T) {
	t.Parallel()
	box := mailbox.Start(t, mailbox.Options{})
	n := inprocess.Start(t, "--egress-allow", "127.0.0.1", "--public-url", "http://windrow.example.com:8080")
	c, ctx := n.Client(), t.Context()
	testnode.Push(t, c, guests.Fail)
	if _, err := c.Connections.Put(ctx, "mail", wire.ConnectionSettings{Type: "smtp", Host: "127.0.0.1", Port: uint32(box.Port),
		Extra: map[string]json.RawMessage{"from_email": json.RawMessage(`"windrow@example.com"`), "tls": json.RawMessage(`"none"`)}}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Webhooks.Put(ctx, "ops", wire.WebhookSettings{URL: "mailto:ops@example.com", Connection: "mail",
		Events: []string{"task.failure", "run.failed", "task.approval_requested"}}); err != nil {
		t.Fatal(err)
	}
	ids, err := c.Tasks.SubmitBatch(ctx, []wire.Call{{Task: guests.Fail + ".main"}, {Task: guests.Fail + ".main"}, {Task: guests.Fail + ".main"}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Workflows.PutText(ctx, "nightly", []byte(`{"tasks": {"ask": {"approve": {"subject": "Pay?"}},
		"each": {"map": {"over": [7], "do": {"task": "fail.main", "input": "${item}"}}}}}`), false, false); err != nil {
		t.Fatal(err)
	}
	run, err := c.Workflows.Start(ctx, "nightly", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the approval", func() error {
		_, err := c.Steps.Approve(ctx, run.ID, "ask", "", nil)
		return err
	})
	testnode.Poll(t, "the failures to be told of", func() error {
		w, err := c.Webhooks.Get(ctx, "ops")
		if err == nil && w.Delivered < 6 {
			err = fmt.Errorf("%d are delivered, %d pending", w.Delivered, w.Pending)
		}
		return err
	})
	var text strings.Builder
	for _, m := range box.Mails() {
		text.WriteString(m.Header.Get("Subject") + "\n\n" + m.Text)
	}
	for _, id := range ids {
		if !strings.Contains(text.String(), "http://windrow.example.com:8080/#/tasks/"+id) {
			t.Errorf("task %s is not told of", id)
		}
	}
	if !strings.Contains(text.String(), "failed") || !strings.Contains(text.String(), "exit_code: ") {
		t.Errorf("what went wrong is not told:\n%s", text.String())
	}
	for part, want := range map[string]int{"Step each of workflow nightly failed for item 0\n\n  Error": 1, "fail.main(7)": 1, "/#/runs/" + run.ID + "?node=each": 1,
		"  Error ": 4, "Question  Pay?": 1} {
		if got := strings.Count(strings.ReplaceAll(text.String(), "\r", ""), part); got != want {
			t.Errorf("the mails have %q %d times, want %d", part, got, want)
		}
	}
	t.Logf("%d mails:\n%s", len(box.Mails()), text.String())
}
