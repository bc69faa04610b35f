package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func (r *flowRig) mark(n byte, node uint32, as queue.State) []Assigned {
	r.t.Helper()
	return r.do(&command.ClearNodes{Namespace: "default", ID: runNo(n), Nodes: []uint32{node}, Mark: as, Ended: endedOf(r.sink, r.m, runNo(n))}).Effects.Assigned
}

// Marking a node as successful runs the nodes that it has blocked, as in
// Airflow.
func TestMark_releasesWhatWasBlocked(t *testing.T) {
	rule := func(n command.GraphNode, rule workflow.Rule) command.GraphNode {
		n.Rule = rule
		return n
	}
	up, down := step("up"), step("down", 0, 1, 2)
	up.Setup, down.Teardown, down.Rule = true, true, workflow.SetupSuccess
	inside := step("b", 1)
	inside.RequiredSetups = []uint32{0}
	for _, c := range []struct {
		name  string
		nodes []command.GraphNode
		fails uint32
		mark  queue.State
		anew  string // the nodes that run afterwards
		state workflow.RunState
	}{
		{"all that stands behind", []command.GraphNode{step("a"), step("b", 0), step("c", 1), step("d")}, 0, queue.Success, "b c", workflow.Success},
		{"nothing, if it is the last", []command.GraphNode{step("a"), step("b", 0)}, 1, queue.Success, "", workflow.Success},
		{"nothing, if it is marked as failed", []command.GraphNode{step("a"), step("b", 0)}, 0, queue.Failure, "", workflow.Failed},
		{"skipped passes on", []command.GraphNode{step("a"), step("b", 0), rule(step("c", 0), workflow.NoneFailed)}, 0, queue.Skipped, "c", workflow.Success},
		{"what has run for the failure stays", []command.GraphNode{step("a"), rule(step("alarm", 0), workflow.OneFailed), step("b", 0)}, 0, queue.Success, "b",
			workflow.Success},
		{"with the setup that it needs", []command.GraphNode{up, step("a", 0), inside, down}, 1, queue.Success, "up b down", workflow.Success},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newFlowRig(t, command.WorkflowOptions{Leaves: true}, c.nodes...)
			names := func(list []Assigned) (all []string) {
				for len(list) > 0 {
					n, _ := r.m.runTable.byID[runNo(1)].progress.Graph().At(list[0].ID.Ordinal() - 1)
					o := done("1")
					if n == c.fails && list[0].ID == runNo(1).Plus(c.fails+1) {
						o = failed(queue.ErrTrap)
					}
					all = append(all, c.nodes[n].Name)
					list = append(list[1:], r.complete(r.worker, list[0], o).Effects.Assigned...)
				}
				return all
			}
			names(r.start(1))
			r.want(1, workflow.Failed)
			if got := strings.Join(names(r.mark(1, c.fails, c.mark)), " "); got != c.anew {
				t.Errorf("ran anew: %q, want %q", got, c.anew)
			}
			r.want(1, c.state)
		})
	}
}

// The error names the reason for which a run was stopped, and its cause is the
// task that failed.
func TestRun_saysWhyItWasStopped(t *testing.T) {
	later := step("later", 0)
	for name, c := range map[string]struct {
		flow  command.WorkflowOptions
		stop  func(r *flowRig, held []Assigned)
		says  string
		cause uint32
	}{
		"timeout": {command.WorkflowOptions{Timeout: 5e9}, func(r *flowRig, _ []Assigned) { r.now += 6e9; r.entry(&command.Continue{}) }, "timeout", 0},
		"cancel": {command.WorkflowOptions{}, func(r *flowRig, _ []Assigned) {
			r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
		}, "cancelled", 0},
		"fail fast": {command.WorkflowOptions{FailFast: true}, func(r *flowRig, held []Assigned) { r.complete(r.worker, held[1], failed(queue.ErrTrap)) },
			"fail_fast", 2},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFlowRig(t, c.flow, step("a"), later, step("b"))
			held := r.start(1)
			c.stop(r, held)
			r.drain()
			r.reload()
			r.complete(r.worker, held[0], failed(queue.ErrRevoked))
			r.drain()
			for place := range uint32(2) { // a task that ran, and one that never started
				v, _, err := DecodeTask(r.sink[string(keys.Finished(runNo(1).Plus(place+1)))])
				if err != nil || v.State != queue.Revoked || !strings.Contains(v.Error.Message, c.says) {
					t.Errorf("task %d is %s: %+v, want %q; %v", place, v.State, v.Error, c.says, err)
				}
			}
			if v := r.run(1); v.Cause != runNo(1).Plus(c.cause+1) {
				t.Errorf("the cause is %s, want place %d", v.Cause, c.cause)
			}
		})
	}
}

// The cause of a run's failure does not depend on server restarts, even if the
// node that made others fail was cleared and revoked.
func TestRun_causeSurvivesClearsAndReloads(t *testing.T) {
	var causes []queue.ID
	for _, reload := range []bool{false, true} {
		r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("b", 0), step("c"), step("d"))
		held := r.start(1)
		r.complete(r.worker, held[0], failed(queue.ErrTrap))
		r.complete(r.worker, held[1], failed(queue.ErrTrap))
		again := r.clear(1, 0)[0]
		r.do(&command.Revoke{Namespace: "default", ID: again.ID, Terminate: true})
		r.complete(r.worker, again, failed(queue.ErrRevoked))
		if reload {
			r.reload()
		}
		r.complete(r.worker, held[2], done("1"))
		causes = append(causes, r.want(1, workflow.Failed).Cause)
	}
	if causes[0] != causes[1] {
		t.Errorf("the cause is task %s, and after a reload task %s", causes[0], causes[1])
	}
}
