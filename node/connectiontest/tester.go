// Package connectiontest tests connections from a worker, because only its network, egress rules and cloud
// identity tell whether tasks can use them. Each test is a built-in task.
package connectiontest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	// workerWithin limits the wait for a worker of the queue.
	workerWithin = 5 * time.Second
	// startWithin limits the wait for a free slot. The task then expires.
	startWithin = 10 * time.Second
	// finishWithin limits a whole test. It leaves the worker time to report a system that does not respond.
	finishWithin = 27 * time.Second
	// keepResult is the time for which the finished task is stored.
	keepResult = time.Minute
	// highestPriority lets a test pass a backlog.
	highestPriority = 9
	// concurrentTests limits the connections that ExamineConnections tests at the same time.
	concurrentTests = 16
)

// Tester starts tests on a server, and waits for their results.
type Tester struct {
	Server    *server.Server
	Submitter *submit.Submitter
}

// TestConnection implements settings.Backend.
func (t *Tester) TestConnection(ctx context.Context, namespace, name, queueName string) (wire.ConnectionTest, error) {
	ctx, cancel := context.WithTimeout(ctx, finishWithin)
	defer cancel()
	if t.Server.Paused() {
		return wire.ConnectionTest{Error: "the cluster is paused after a restore, so no test can run: see windrow cluster resume"}, nil
	}
	queueName, served := t.awaitWorker(ctx, namespace, queueName)
	if !served {
		return wire.ConnectionTest{Error: fmt.Sprintf("no worker serves queue %s: start one, or name another queue", queueName)}, nil
	}
	id, err := t.start(ctx, namespace, name, queueName)
	if err != nil {
		return wire.ConnectionTest{}, err
	}
	_ = t.Server.WaitTask(ctx, id) // the state tells whether it has finished
	task, _, err := t.Server.Task(namespace, id)
	if err != nil {
		return wire.ConnectionTest{}, err
	}
	var result wire.ConnectionTest
	if task.State != queue.Success || json.Unmarshal(task.Result, &result) != nil {
		result = wire.ConnectionTest{Error: fmt.Sprintf("no worker of queue %s has finished the test in time: see windrow status, or name another queue", queueName)}
	}
	result.Worker = task.Worker
	return result, nil
}

// awaitWorker is chooseQueue, but gives a node that has just started a moment to open its worker's session.
func (t *Tester) awaitWorker(ctx context.Context, namespace, named string) (name string, served bool) {
	ctx, cancel := context.WithTimeout(ctx, workerWithin)
	defer cancel()
	for {
		index := t.Server.Index()
		name, served = chooseQueue(t.Server.Workers(), namespace, named)
		if served || t.Server.Cluster().WaitIndex(ctx, index+1) != nil || ctx.Err() != nil {
			return name, served
		}
	}
}

// chooseQueue returns the queue for a test, and whether a worker serves it. If the user has named none, it prefers the default queue.
func chooseQueue(workers []queue.WorkerView, namespace, named string) (name string, served bool) {
	wanted, other := cmp.Or(named, queue.DefaultQueue), ""
	for _, w := range workers {
		if w.Drained || len(w.Namespaces) > 0 && !slices.Contains(w.Namespaces, namespace) {
			continue
		}
		if len(w.Queues) == 0 || slices.Contains(w.Queues, wanted) {
			return wanted, true
		}
		other = cmp.Or(other, w.Queues[0])
	}
	if named == "" && other != "" {
		return other, true
	}
	return wanted, false
}

// start submits the task of a test, and returns once this server has applied that.
func (t *Tester) start(ctx context.Context, namespace, name, queueName string) (queue.ID, error) {
	ctx = submit.WithSender(ctx, submit.Sender{Namespace: namespace, TestsConnections: true})
	input, _ := json.Marshal(name) // a string always encodes
	cmd, err := t.Submitter.Call(ctx, namespace, &wire.Call{
		Task: submit.ConnectionTest, Input: input, Queue: queueName, Priority: new(highestPriority),
		Expires: &wire.Expires{In: wire.Duration(startWithin)}, IgnoreResult: new(false), ResultTTL: new(wire.Duration(keepResult)),
	})
	if err != nil {
		return queue.ID{}, err
	}
	r, index, err := t.Server.Propose(ctx, cmd)
	if err == nil {
		err = endpoint.Refused(&r)
	}
	if err == nil {
		_, err = t.Server.Sync(ctx, index, endpoint.Stale)
	}
	return cmd.Calls.List[0].ID, err
}

// ExamineConnections tests the connections to databases in all namespaces until ctx ends, and returns the warnings.
func (t *Tester) ExamineConnections(ctx context.Context, queueName string) []wire.Finding {
	all := t.Server.Machine().DocumentsOfKind(command.KindConnection)
	found := make([][]wire.Finding, len(all))
	running := make(chan struct{}, concurrentTests)
	var work sync.WaitGroup
	for i, d := range all {
		var c command.Connection
		_ = json.Unmarshal(d.Body, &c) // the API has written it
		if known, ok := wire.FindConnectionType(c.Type); !ok || known.DatabaseSystem == "" {
			continue
		}
		running <- struct{}{}
		work.Go(func() {
			defer func() { <-running }()
			found[i] = t.examine(ctx, d.Namespace, d.Name, queueName)
		})
	}
	work.Wait()
	return slices.Concat(found...)
}

func (t *Tester) examine(ctx context.Context, namespace, name, queueName string) []wire.Finding {
	result, err := t.TestConnection(ctx, namespace, name, queueName)
	found := result.Warnings
	if err != nil || !result.OK {
		fix := fmt.Sprintf("Run windrow connection test %s --namespace %s", name, namespace)
		if queueName != "" {
			fix += " --queue " + queueName
		}
		found = []wire.Finding{{Text: "Its test has failed, or has taken too long.", Fix: fix + "."}}
	}
	for i, f := range found {
		found[i] = wire.Finding{Severity: wire.SeverityWarning, About: "connection", Node: result.Worker,
			Text: fmt.Sprintf("Connection %s in namespace %s: %s", name, namespace, f.Text), Fix: f.Fix}
	}
	return found
}
