package webhook

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
)

// TaskSender delivers events to webhooks whose URL is task:MODULE.TASK. Each event is the input
// of a new task.
type TaskSender struct {
	Submitter *submit.Submitter
	Proposer  submit.Proposer
	// Labels returns the labels of the task or run that an event is about.
	Labels func(e *outbox.Event) (map[string]string, error)
}

// senderLabel marks the tasks that a TaskSender starts. Their own events are not delivered to
// tasks, because two tasks could otherwise start each other forever.
const senderLabel = "windrow-webhook"

// Send implements Sender.
func (t *TaskSender) Send(ctx context.Context, d *Delivery) DeliveryResult {
	labels, err := t.Labels(&d.Event)
	if err != nil {
		return DeliveryResult{Err: err}
	}
	if labels[senderLabel] != "" {
		return DeliveryResult{Status: 204}
	}
	if err := t.submit(ctx, d); err != nil {
		return DeliveryResult{Err: err}
	}
	return DeliveryResult{Status: 202}
}

// submit starts the task of an event. It does so once, even if the event is delivered again.
func (t *TaskSender) submit(ctx context.Context, d *Delivery) error {
	event, err := NewWebhookBody(d)
	if err != nil {
		return err
	}
	call, err := json.Marshal(map[string]any{"task": strings.TrimPrefix(d.Webhook.URL, command.TaskURL), "input": json.RawMessage(event),
		"labels": map[string]string{senderLabel: d.Name}})
	if err != nil {
		return fmt.Errorf("write the call: %w", err)
	}
	parent := &queue.View{Spec: queue.Spec{Namespace: d.Namespace}}
	run, failed, err := t.Submitter.Callback(ctx, &submit.Parent{Task: parent}, call)
	if err != nil {
		return err
	}
	if failed != nil {
		return &queue.PermanentError{Err: failed}
	}
	key := d.Name + "/" + EventID(&d.Event)
	results, err := t.Proposer.Propose(
		ctx, &command.Submit{Namespace: d.Namespace, Runs: []command.NewRun{run}, Idem: &command.Idempotency{Route: "webhooks", Key: key}})
	if err == nil && results[0].Code != command.OK {
		err = fmt.Errorf("%s: %s", results[0].Code, results[0].Detail)
	}
	return err
}
