package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestNewWorker_delaysNoTaskWhileItCompiles adds a worker that has more slots than the server, and whose compiler waits for the test.
func TestNewWorker_delaysNoTaskWhileItCompiles(t *testing.T) {
	server := inprocess.New(t, "--node-id", "warm", "--concurrency", "2", "--queues", "default")
	server.Start()
	client := server.Client()
	testnode.Push(t, client, guests.Noop)
	submit := func(query, queueName string) (task wire.Task) {
		body := fmt.Sprintf(`{"task":"noop.main","queue":%q,"ack":"early"}`, queueName)
		answer := server.Do(http.MethodPost, "/v1/tasks"+query, strings.NewReader(body), "Content-Type: application/json")
		if err := json.Unmarshal(answer.Body, &task); err != nil || task.ID == "" {
			t.Fatalf("%s: %v", answer.Body, err)
		}
		return task
	}
	addWorker := func(id string, compile <-chan struct{}, flags ...string) *inprocess.Node {
		w := inprocess.New(t, append(flags, "--role", "worker", "--node-id", id, "--join", server.RaftAddr, "--concurrency", "32")...)
		w.Parts.Language = func(string) (*language.Runtime, error) { return nil, errors.New("not in this test") }
		w.Parts.ShareCode = func(ctx context.Context, _, _, _ string, fill func() error) error {
			select {
			case <-compile:
				return fill()
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		w.Launch()
		testnode.Of(t, server.Node).WaitWorker(id)
		return w
	}
	await := func(id, state, waitsFor string) {
		t.Helper()
		testnode.Poll(t, "the state "+state, func() error {
			task, err := client.Tasks.Get(t.Context(), id)
			if err == nil && (task.State != state || task.WaitsFor != waitsFor) {
				err = fmt.Errorf("%+v", task)
			}
			return err
		})
	}

	compile := make(chan struct{})
	addWorker("cold", compile)
	if task := submit("?wait=60s", "default"); task.State != "success" || task.Worker != "warm" || task.Delivery != 1 || len(task.Repeats) > 0 {
		t.Errorf("%+v", task)
	}
	next := addWorker("next", compile, "--prepare-languages=true", "--queues", "default")
	waiting := submit("", "other").ID
	await(waiting, "received", queue.WaitsForColdStart)
	if answer := next.Do(http.MethodGet, "/readyz", nil); answer.Status != http.StatusServiceUnavailable {
		t.Errorf("ready before the module is compiled: %+v", answer)
	}

	close(compile)
	await(waiting, "success", "")
	testnode.Poll(t, "the worker to be ready", func() error {
		if answer := next.Do(http.MethodGet, "/readyz", nil); answer.Status != http.StatusOK {
			return fmt.Errorf("%+v", answer)
		}
		return nil
	})
	if !strings.Contains(next.Log(), "prepared the modules in use") {
		t.Errorf("the worker has prepared nothing:\n%s", next.Log())
	}
}
