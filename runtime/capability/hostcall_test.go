package capability

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// memoryCluster keeps one checkpoint. If fail is set, it fails.
type memoryCluster struct {
	value  []byte
	fail   error
	events map[string][]string // of assets
	// started lists the ids of started runs with their canvases.
	started []string
}

func (c *memoryCluster) SaveCheckpoint(_ context.Context, _ queue.ID, _ queue.Fence, value []byte) error {
	c.value = value
	return c.fail
}

func (c *memoryCluster) Checkpoint(context.Context, queue.ID, queue.Fence) ([]byte, error) {
	return c.value, c.fail
}

func (c *memoryCluster) StateEntry(_ context.Context, _ queue.ID, _ queue.Fence, shared bool, key string) ([]byte, uint64, error) {
	if shared || key != "n" {
		return nil, 0, c.fail
	}
	return []byte("5"), 7, c.fail
}

func (c *memoryCluster) ChangeState(_ context.Context, _ queue.ID, _ queue.Fence, id string, changes []queue.StateChange) error {
	if id != "1" || len(changes) != 1 || changes[0].Add != 2 {
		return errors.New("other changes")
	}
	return c.fail
}

func (c *memoryCluster) EmitAsset(_ context.Context, _ queue.ID, _ queue.Fence, _, name string, extra []byte) error {
	if c.events == nil {
		c.events = map[string][]string{}
	}
	c.events[name] = append(c.events[name], string(extra))
	return nil
}

func (c *memoryCluster) StartRun(_ context.Context, _ queue.ID, _ queue.Fence, id queue.ID, canvas []byte) error {
	c.started = append(c.started, id.String()+" "+string(canvas))
	return c.fail
}

func (c *memoryCluster) AssetEvents(_ context.Context, _ queue.ID, _ queue.Fence, name string) ([]byte, error) {
	return json.Marshal(c.events[name])
}

func (c *memoryCluster) DescribeConnection(_ context.Context, _ queue.ID, _ queue.Fence, name string) ([]byte, error) {
	return []byte(name), c.fail
}

func TestServer_Handle(t *testing.T) {
	large := `"` + strings.Repeat("x", queue.MaxInline) + `"`
	for name, x := range map[string]struct {
		op    int32
		data  string
		fail  error
		code  int64
		want  string // part of the answer
		retry bool
	}{
		"save":               {op: abi.OpKeep, data: `{"a":1}`},
		"delete":             {op: abi.OpKeep},
		"save no JSON":       {op: abi.OpKeep, data: `{`, code: abi.CodeArgument, want: "JSON"},
		"save too much":      {op: abi.OpKeep, data: large, code: abi.CodeSize, want: "65536"},
		"load":               {op: abi.OpKept, want: `"before"`},
		"without a leader":   {op: abi.OpKept, fail: ErrUnavailable, code: abi.CodeRefused, want: "not reachable", retry: true},
		"task lost":          {op: abi.OpKeep, data: "1", fail: errors.New("no longer"), code: abi.CodeRefused, want: "no longer"},
		"read state":         {op: abi.OpGet, data: `{"key":"n"}`, want: `{"version":7,"value":5}`},
		"read no state":      {op: abi.OpGet, data: `{"key":"n","shared":true}`, want: `{}`},
		"read no key":        {op: abi.OpGet, data: `{}`, code: abi.CodeRefused, want: "must have 1 to 256 bytes"},
		"commit":             {op: abi.OpCommit, data: `{"id":"1","changes":[{"key":"n","add":2}]}`},
		"commit a conflict":  {op: abi.OpCommit, data: `{"id":"1","changes":[{"key":"n","add":2}]}`, fail: ErrConflict, code: abi.CodeConflict},
		"commit two at once": {op: abi.OpCommit, data: `{"id":"1","changes":[{"key":"n","add":2,"delete":true}]}`, code: abi.CodeRefused, want: "only one of"},
		"emit":               {op: abi.OpEmit, data: "id\n" + `{"asset":"sales","extra":{"rows":3}}`},
		"emit no object":     {op: abi.OpEmit, data: "id\n[]", code: abi.CodeRefused, want: "object with asset and extra"},
		"emit too much":      {op: abi.OpEmit, data: "id\n" + `{"asset":"sales","extra":` + large + `}`, code: abi.CodeRefused, want: "64 KiB"},
		"read events":        {op: abi.OpEvents, data: "sales", want: `["1"]`},
		"unknown operation":  {op: 99, code: abi.CodeUnknown, want: "support"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &Server{Cluster: &memoryCluster{value: []byte(`"before"`), fail: x.fail, events: map[string][]string{"sales": {"1"}}}}
			r, retry := s.Handle(t.Context(), &worker.HostCall{Op: x.op, Data: []byte(x.data)})
			if r.Code != x.code || retry != x.retry || !strings.Contains(string(r.Data), x.want) {
				t.Errorf("%d %q, retry %v", r.Code, r.Data, retry)
			}
		})
	}
}
