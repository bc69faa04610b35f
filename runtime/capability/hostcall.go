package capability

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// ErrUnavailable reports that the cluster cannot do something now. A later call, or one
// to another server, can succeed.
var ErrUnavailable = errors.New("the cluster is not reachable at the moment")

// Cluster does what host calls need of the cluster. The guest sees the errors. The
// methods refuse an attempt that no longer has the task.
type Cluster interface {
	// SaveCheckpoint stores a task's checkpoint durably.
	SaveCheckpoint(ctx context.Context, task queue.ID, fence queue.Fence, value []byte) error
	// Checkpoint returns the task's checkpoint, nil if there is none.
	Checkpoint(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error)
	// StateEntry returns the value of a state key with its version, which is 0 if the key
	// does not exist. shared selects a key of the namespace instead of the task's name.
	StateEntry(ctx context.Context, task queue.ID, fence queue.Fence, shared bool, key string) (value []byte, version uint64, err error)
	// ChangeState changes the key-value state, all or nothing. A repeated call with the same
	// id changes nothing. The error wraps ErrConflict if a key has another version.
	ChangeState(ctx context.Context, task queue.ID, fence queue.Fence, id string, changes []queue.StateChange) error
	// DescribeConnection returns the public fields of a connection as JSON.
	DescribeConnection(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error)
	// EmitAsset records an event of an asset. A repeated call with the same id records nothing.
	EmitAsset(ctx context.Context, task queue.ID, fence queue.Fence, id, name string, extra []byte) error
	// StartRun starts a canvas with the given id for its run. A repeated call with the same id
	// starts nothing.
	StartRun(ctx context.Context, task queue.ID, fence queue.Fence, id queue.ID, canvas []byte) error
	// AssetEvents returns the newest events of an asset as JSON, oldest first.
	AssetEvents(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error)
}

// Settings reads the settings of a task's namespace, with the rules of Cluster.
type Settings interface {
	// Secret returns the value of a secret that the task may read.
	Secret(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error)
	// Variable returns the value of a variable as JSON, nil if it does not exist.
	Variable(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error)
	// SetVariable answers abi.OpSetVariable.
	SetVariable(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) error
	// Environment returns a worker.Environment for the task's module as JSON.
	Environment(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error)
	// CheckLookup decides whether the task's node may answer abi.OpResolve, and returns the decision for that node.
	CheckLookup(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error)
}

// API answers abi.OpAPI, with the rules of Cluster.
type API interface {
	CallAPI(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) (response []byte, err error)
}

// Workflows answers the operations of tasks with the capability workflows, with the rules of Cluster.
type Workflows interface {
	Runs(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error)
	Steps(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error)
	Result(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error)
	// Trigger starts a run. A repeated call with the same id starts nothing, and returns the same run.
	Trigger(ctx context.Context, task queue.ID, fence queue.Fence, id string, request []byte) ([]byte, error)
}

// Records answers worker.OpRecordKey and worker.OpSaveRecord, with the rules of Cluster.
type Records interface {
	Key(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error)
	Save(ctx context.Context, task queue.ID, fence queue.Fence, record []byte) (series []byte, err error)
}

// Storage answers worker.OpReserve. Its error means that the worker must not store the bytes.
type Storage interface {
	Reserve(ctx context.Context, request []byte) error
}

// Reply is the result of a host call.
type Reply struct {
	Code int64  `json:"code"` // an error of the guest ABI, 0 for success
	Data []byte `json:"data"` // the answer, or an error message
	// LacksKey reports that the server could not decrypt something. Another one may have the key.
	LacksKey bool `json:"lacks_key,omitempty"`
}

// Refused returns the reply to a call that the cluster refuses.
func Refused(why string) Reply { return Reply{Code: abi.CodeRefused, Data: []byte(why)} }

// Server handles host calls on a server.
type Server struct {
	Cluster   Cluster
	Settings  Settings
	Workflows Workflows
	Storage   Storage
	API       API
	Records   Records
}

// Handle performs a host call. If retry is set, the same call may succeed later or on
// another server.
func (s *Server) Handle(ctx context.Context, c *worker.HostCall) (reply Reply, retry bool) {
	ctx, span := startSpan(ctx, c.Op)
	reply, retry = s.handle(ctx, c)
	if reply.Code != 0 {
		span.Fail(errorType(reply.Code))
	}
	span.End()
	return reply, retry
}

func (s *Server) handle(ctx context.Context, c *worker.HostCall) (reply Reply, retry bool) {
	var data []byte
	var err error
	switch c.Op {
	case abi.OpKeep:
		switch {
		case len(c.Data) > queue.MaxInline:
			return Reply{Code: abi.CodeSize, Data: []byte("KEEP accepts at most 65536 bytes")}, false
		case len(c.Data) > 0 && !json.Valid(c.Data):
			return Reply{Code: abi.CodeArgument, Data: []byte("KEEP accepts only JSON")}, false
		}
		err = s.Cluster.SaveCheckpoint(ctx, c.ID, c.Fence, c.Data)
	case abi.OpKept:
		data, err = s.Cluster.Checkpoint(ctx, c.ID, c.Fence)
	case abi.OpDescribe:
		data, err = s.Cluster.DescribeConnection(ctx, c.ID, c.Fence, string(c.Data))
	case abi.OpEmit:
		err = s.emitAsset(ctx, c)
	case abi.OpStart:
		data, err = s.startRun(ctx, c)
	case abi.OpEvents:
		data, err = s.Cluster.AssetEvents(ctx, c.ID, c.Fence, string(c.Data))
	case abi.OpSecret:
		data, err = s.Settings.Secret(ctx, c.ID, c.Fence, string(c.Data))
	case abi.OpVariable:
		data, err = s.Settings.Variable(ctx, c.ID, c.Fence, string(c.Data))
	case abi.OpSetVariable:
		err = s.Settings.SetVariable(ctx, c.ID, c.Fence, c.Data)
	case abi.OpRuns:
		data, err = s.Workflows.Runs(ctx, c.ID, c.Fence, c.Data)
	case abi.OpSteps:
		data, err = s.Workflows.Steps(ctx, c.ID, c.Fence, c.Data)
	case abi.OpResult:
		data, err = s.Workflows.Result(ctx, c.ID, c.Fence, c.Data)
	case abi.OpTrigger:
		id, request := cutCallID(c.Data)
		data, err = s.Workflows.Trigger(ctx, c.ID, c.Fence, id, request)
	case abi.OpResolve:
		data, err = s.Settings.CheckLookup(ctx, c.ID, c.Fence, c.Data)
	case abi.OpAPI:
		data, err = s.API.CallAPI(ctx, c.ID, c.Fence, c.Data)
	case abi.OpEnv: // from the worker, before the attempt
		data, err = s.Settings.Environment(ctx, c.ID, c.Fence)
	case worker.OpRecordKey:
		data, err = s.Records.Key(ctx, c.ID, c.Fence)
	case worker.OpSaveRecord:
		data, err = s.Records.Save(ctx, c.ID, c.Fence, c.Data)
	case worker.OpReserve:
		if err := s.Storage.Reserve(ctx, c.Data); err != nil {
			return Reply{Code: abi.CodeSize, Data: []byte(err.Error())}, false
		}
	case abi.OpGet:
		data, err = s.readState(ctx, c)
	case abi.OpCommit:
		err = s.changeState(ctx, c)
	default:
		return Reply{Code: abi.CodeUnknown, Data: []byte("the cluster does not support this operation")}, false
	}
	return ReplyOf(data, err), errors.Is(err, ErrUnavailable)
}

// ReplyOf converts the result of an operation.
func ReplyOf(data []byte, err error) Reply {
	if err == nil {
		return Reply{Data: data}
	}
	reply := Refused(err.Error())
	switch {
	case errors.Is(err, ErrConflict):
		reply.Code = abi.CodeConflict
	case connect.IsKind(err, connect.Missing):
		reply.Code = frame.CodeNoConnection
	case errors.Is(err, keyring.ErrUnknownKey):
		reply.LacksKey = true
	}
	return reply
}

// emitAsset reports a change of an asset. The sandbox puts an id before the argument of the
// guest, so that the node can repeat the call.
func (s *Server) emitAsset(ctx context.Context, c *worker.HostCall) error {
	id, data := cutCallID(c.Data)
	var asked struct {
		Asset string          `json:"asset"`
		Extra json.RawMessage `json:"extra"`
	}
	if err := json.Unmarshal(data, &asked); err != nil {
		return fmt.Errorf("EMIT needs an object with asset and extra: %w", err)
	}
	if len(asked.Extra) > queue.MaxInline {
		return errors.New("extra has more than 64 KiB: store the data elsewhere, and emit its place")
	}
	return s.Cluster.EmitAsset(ctx, c.ID, c.Fence, id, asked.Asset, asked.Extra)
}

// maxCallID limits the id that makes a call safe to repeat, in bytes. The cluster stores it.
const maxCallID = 64

// cutCallID splits the data of a call into the line with its id, and the guest's argument. Without a valid id, both are empty.
func cutCallID(data []byte) (id string, argument []byte) {
	line, argument, _ := bytes.Cut(data, []byte("\n"))
	if len(line) > maxCallID {
		return "", nil
	}
	return string(line), argument
}

// startRun starts a canvas and returns the id of its run. The sandbox puts the id before the
// canvas, so that the node can repeat the call.
func (s *Server) startRun(ctx context.Context, c *worker.HostCall) ([]byte, error) {
	text, canvas, _ := bytes.Cut(c.Data, []byte("\n"))
	id, err := queue.ParseID(string(text))
	if err != nil || id != id.Run() {
		return nil, fmt.Errorf("%.64q is not the id of a run", text)
	}
	return text, s.Cluster.StartRun(ctx, c.ID, c.Fence, id, canvas)
}

// ErrConflict reports that another task has changed a state key that the attempt has read.
var ErrConflict = errors.New("conflict")

// readState reads a key of the key-value state. Sandboxes send the call.
func (s *Server) readState(ctx context.Context, c *worker.HostCall) ([]byte, error) {
	var asked struct {
		Key    string `json:"key"`
		Shared bool   `json:"shared"`
	}
	if err := json.Unmarshal(c.Data, &asked); err != nil {
		return nil, err
	}
	if err := (&queue.StateChange{Key: asked.Key}).Check(); err != nil {
		return nil, err
	}
	value, version, err := s.Cluster.StateEntry(ctx, c.ID, c.Fence, asked.Shared, asked.Key)
	if err != nil {
		return nil, err
	}
	if version == 0 {
		return []byte("{}"), nil
	}
	return fmt.Appendf(nil, `{"version":%d,"value":%s}`, version, value), nil
}

// changeState changes the key-value state during an attempt.
func (s *Server) changeState(ctx context.Context, c *worker.HostCall) error {
	var asked struct {
		ID      string              `json:"id"`
		Changes []queue.StateChange `json:"changes"`
	}
	if err := json.Unmarshal(c.Data, &asked); err != nil {
		return err
	}
	if len(asked.Changes) > queue.MaxStateChanges || len(asked.ID) > maxCallID {
		return fmt.Errorf("COMMIT accepts an id and at most %d changes", queue.MaxStateChanges)
	}
	for i := range asked.Changes {
		if err := asked.Changes[i].Check(); err != nil {
			return err
		}
	}
	return s.Cluster.ChangeState(ctx, c.ID, c.Fence, asked.ID, asked.Changes)
}

// spanNames has the names of the spans of host calls. An HTTP request has a span of its own.
var spanNames = map[int32]string{
	abi.OpKeep: "save checkpoint", abi.OpKept: "read checkpoint", abi.OpDescribe: "describe connection",
	abi.OpEmit: "emit asset event", abi.OpStart: "start run", abi.OpEvents: "read asset events", abi.OpGet: "read state", abi.OpCommit: "change state",
	abi.OpSecret: "read secret", abi.OpVariable: "read variable", abi.OpSetVariable: "set variable",
	abi.OpRuns: "read runs", abi.OpSteps: "read steps", abi.OpResult: "read result", abi.OpTrigger: "start workflow", abi.OpAPI: "call API",
}

// startSpan starts the span of a host call.
func startSpan(ctx context.Context, operation int32) (context.Context, *tracing.Span) {
	name := spanNames[operation]
	if name == "" {
		return ctx, nil
	}
	return tracing.Start(ctx, tracing.Internal, name)
}

// errorType returns the type of an error for a trace.
func errorType(code int64) string {
	switch code {
	case abi.CodeConflict:
		return "conflict"
	case abi.CodeRefused, frame.CodeNoConnection:
		return "refused"
	default:
		return "invalid_argument"
	}
}
