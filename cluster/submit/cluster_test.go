package submit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// testCluster is a state machine without a log and a store.
type testCluster struct {
	*state.Machine
	t     *testing.T
	index uint64
}

// nowhere is a sink that stores nothing, but refuses what the store refuses.
type nowhere struct{}

func (nowhere) Put(k, v []byte) {
	if err := keys.CheckRecord(k, v); err != nil {
		panic(err)
	}
}

func (nowhere) Delete([]byte)                      {}
func (nowhere) Expire(int64, queue.ID, uint32)     {}
func (nowhere) ExpireRun(int64, queue.ID, uint32)  {}
func (*testCluster) CatchUp(context.Context) error { return nil }

func (*testCluster) RunExists(queue.ID) (bool, error) { return false, nil }

func (*testCluster) ClientTask(string, string) (queue.View, bool, error) {
	return queue.View{}, false, nil
}

func (*testCluster) Put(_ context.Context, body io.Reader, _ string) (string, int64, error) {
	h := sha256.New()
	n, err := io.Copy(h, body)
	return "sha256:" + hex.EncodeToString(h.Sum(nil)), n, err
}

func newTestCluster(t *testing.T) (*testCluster, *Submitter) {
	c := &testCluster{Machine: state.New(nowhere{}), t: t}
	c.module("etl", `[{"name":"load"},{"name":"main"}]`)
	return c, New(Config{Cluster: c, Log: slog.New(slog.DiscardHandler)})
}

// apply applies a command as the log would.
func (c *testCluster) apply(cmd command.Command) (command.Result, error) {
	raw := command.Encode(cmd)
	if len(raw)+4 > queue.MaxProposal {
		return command.Result{}, fmt.Errorf("%T has %d bytes, too many for the log", cmd, len(raw))
	}
	c.index++
	return c.Apply(c.index, command.EncodeBatch(1e18, raw)).Results[0], nil
}

// do applies a command that must be accepted.
func (c *testCluster) do(cmd command.Command) command.Result {
	c.t.Helper()
	r, err := c.apply(cmd)
	if err != nil || r.Code != command.OK {
		c.t.Fatalf("%T: %+v, %v", cmd, r, err)
	}
	return r
}

// module stores a module with the given tasks, as in a manifest.
func (c *testCluster) module(name, tasks string) {
	c.t.Helper()
	var list []wire.ModuleTask
	if err := json.Unmarshal([]byte(tasks), &list); err != nil {
		c.t.Fatal(err)
	}
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(tasks))) // other tasks make a new version
	put := &command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: name, Digest: digest, Body: fmt.Appendf(nil, `{"kind":"command","tasks":%s}`, tasks)}
	for _, t := range list {
		put.Attributes.Tasks = append(put.Attributes.Tasks, t.Name)
	}
	c.do(put)
}

// workflow stores a workflow without a schedule.
func (c *testCluster) workflow(s *Submitter, name, definition string) {
	c.t.Helper()
	var d wire.WorkflowDefinition
	if err := wire.DecodeNoCopy([]byte(definition), &d); err != nil {
		c.t.Fatal(err)
	}
	w, err := s.Workflow(c.t.Context(), "default", name, []byte(definition), &d)
	if err != nil {
		c.t.Fatal(err)
	}
	for cmd, err := range w.Commands(0) {
		if err != nil {
			c.t.Fatal(err)
		}
		c.do(cmd)
	}
}

func (*testCluster) KeepBlob(context.Context, string, bool) (bool, error) { return true, nil }
