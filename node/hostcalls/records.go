package hostcalls

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// recordKeyName is the name of a namespace's only document of the kind command.KindRecordKey.
const recordKeyName = "records"

var errNoRecordKey = errors.New("this server lacks the key that encrypts it: start the servers with a --secrets-key-file that contains that key")

// Peers is what host calls need of other nodes.
type Peers struct {
	// LacksKeys reports whether secrets are encrypted with a key that this server does not have.
	LacksKeys func() bool
	// CanReference reports whether the worker that has made a call may name a blob.
	CanReference func(ctx context.Context, digest string) bool
	// Others returns the addresses of the other servers.
	Others func() []string
	// RotateSecretsKey gives all servers a new key.
	RotateSecretsKey func(ctx context.Context) error
}

// recordCalls implements capability.Records.
type recordCalls struct {
	clusterCalls
	Peers
	rotating atomic.Bool
}

// generations holds the record keys of a namespace, each under the id of the secrets key that was active when it was
// created. So a rotation starts the next generation, and no document under a replaced secrets key ever contains it.
type generations map[string]recordkey.Key

// ring returns all keys, starting with that for the active secrets key if there is one.
func (g generations) ring(active string) recordkey.Ring {
	var ring recordkey.Ring
	for _, id := range slices.Sorted(maps.Keys(g)) {
		if id == active {
			ring = slices.Insert(ring, 0, g[id])
		} else {
			ring = append(ring, g[id])
		}
	}
	return ring
}

// Key implements capability.Records. It returns an encoded recordkey.Ring. The first call of a namespace after a rotation
// creates the next generation. A server that lacks the secrets key, as after it has joined, asks the others.
func (c *recordCalls) Key(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error) {
	return c.key(ctx, task, fence, false)
}

// callRecordKey asks another server for the keys of the attempt in a worker.HostCall. The response is a capability.Reply.
const callRecordKey = "node.record_key"

// serveKey answers callRecordKey.
func (c *recordCalls) serveKey(ctx context.Context, raw []byte) ([]byte, error) {
	var q worker.HostCall
	if err := json.Unmarshal(raw, &q); err != nil {
		return nil, err
	}
	ring, err := c.key(ctx, q.ID, q.Fence, true)
	if errors.Is(err, capability.ErrUnavailable) {
		return nil, err
	}
	return json.Marshal(capability.ReplyOf(ring, err))
}

func (c *recordCalls) key(ctx context.Context, task queue.ID, fence queue.Fence, forwarded bool) ([]byte, error) {
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Linearizable) // sees every rotation that has completed
	if err != nil {
		return nil, err
	}
	active := c.secrets.Keys.Encrypting()
	keys, version, err := c.recordKeys(t.Spec.Namespace)
	if _, ok := keys[active]; ok {
		return keys.ring(active).Bytes(), nil
	}
	if active != "" && (err == nil || version == command.NoVersion) {
		return c.addGeneration(ctx, &t, keys, active, version)
	}
	if forwarded {
		return nil, errNoRecordKey
	}
	switch theirs, err := c.keyOfOthers(ctx, &t); {
	case !errors.Is(err, errNoRecordKey), c.server.Machine().NeedsRecordKey(t.Spec.Namespace):
		return theirs, err
	case active != "": // the keys are lost, as after a restore, but only failed attempts have used them
		return c.addGeneration(ctx, &t, nil, active, version)
	case version != command.NoVersion:
		return nil, keyring.ErrNoKey
	}
	return nil, c.createSecretsKey(ctx)
}

// createSecretsKey creates the first key of a cluster in which no server has any. It returns ErrUnavailable if the call is to be repeated.
func (c *recordCalls) createSecretsKey(ctx context.Context) error {
	if !c.rotating.CompareAndSwap(false, true) {
		return capability.ErrUnavailable
	}
	defer c.rotating.Store(false)
	switch {
	case c.secrets.Keys.Encrypting() != "": // another server was first
	case c.server.Machine().SecretsKey() != "":
		return keyring.ErrNoKey
	default:
		if err := c.RotateSecretsKey(ctx); err != nil {
			return fmt.Errorf("%w: create a key for secrets: %w", capability.ErrUnavailable, err)
		}
	}
	return capability.ErrUnavailable
}

// askWithin limits the wait for the key of another server.
const askWithin = 3 * time.Second

// keyOfOthers returns errNoRecordKey only if all other servers say that they lack the key.
func (c *recordCalls) keyOfOthers(ctx context.Context, t *queue.View) ([]byte, error) {
	request, _ := json.Marshal(&worker.HostCall{ID: t.ID, Fence: t.Fence}) // it always encodes
	missing := errNoRecordKey
	for _, addr := range c.Others() {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		raw, err := c.server.Net.Call(ctx, addr, callRecordKey, request)
		cancel()
		var reply capability.Reply
		if err != nil || json.Unmarshal(raw, &reply) != nil {
			missing = capability.ErrUnavailable
		} else if reply.Code == 0 {
			return reply.Data, nil
		}
	}
	if _, err := c.server.Sync(ctx, t.Fence.Index, endpoint.Linearizable); err != nil {
		return nil, capability.ErrUnavailable
	}
	if _, ok := c.attempt(t.ID, t.Fence); !ok { // so they may have refused for that reason
		return nil, errNotCurrent
	}
	return nil, missing
}

// addGeneration stores a new key beside the earlier ones, unless their document has changed, and returns the encoded ring.
func (c *recordCalls) addGeneration(ctx context.Context, t *queue.View, earlier generations, active string, ifVersion uint32) ([]byte, error) {
	var key recordkey.Key
	_, _ = rand.Read(key[:]) // it never fails
	keys := generations{active: key}
	maps.Copy(keys, earlier)
	plain, _ := json.Marshal(keys) // strings and bytes always encode
	put := &command.PutDocument{Kind: command.KindRecordKey, Namespace: t.Spec.Namespace, Name: recordKeyName, IfVersion: ifVersion}
	sealed, err := c.secrets.Keys.Seal(plain, put.Kind, put.Namespace, put.Name)
	if err != nil {
		return nil, err
	}
	put.Body, _ = json.Marshal(&command.Secret{Sealed: sealed}) // strings always encode
	if c.propose(ctx, t.ID, "key", put) != nil {                // another call may have been first
		return nil, capability.ErrUnavailable
	}
	return keys.ring(active).Bytes(), nil
}

// recordKeys decrypts the keys of a namespace. It also returns the version of their document, even with an error.
func (c clusterCalls) recordKeys(namespace string) (keys generations, version uint32, err error) {
	d, ok := c.server.Machine().Document(command.KindRecordKey, namespace, recordKeyName, 0)
	if !ok {
		return nil, command.NoVersion, errNoRecordKey
	}
	var body command.Secret
	_ = json.Unmarshal(d.Body, &body) // addGeneration has written it
	plain, err := c.secrets.Keys.Open(body.Sealed, d.Kind, d.Namespace, d.Name)
	if err != nil || json.Unmarshal(plain, &keys) != nil {
		return nil, d.Version, errNoRecordKey
	}
	return keys, d.Version, nil
}

// Save implements capability.Records.
func (c *recordCalls) Save(ctx context.Context, task queue.ID, fence queue.Fence, encoded []byte) (series []byte, err error) {
	r, err := queue.DecodeRecord(encoded)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(r.Blobs(), func(digest string) bool { return !c.CanReference(ctx, digest) }) {
		return nil, errors.New("the record names a blob that this worker has not stored")
	}
	save := &command.SaveRecord{ID: task, Fence: fence, Record: r, Idem: idempotencyOf(ctx)}
	result, _, err := c.server.Propose(ctx, save)
	if err := c.refusal(task, "record", save, &result, err); err != nil {
		return nil, err
	}
	return binary.BigEndian.AppendUint32(result.IDs[0][:], result.Version), nil
}

// OpenedRecord is a decrypted record. It contains whatever its function has seen.
type OpenedRecord struct {
	Data    []byte         // for host.Attempt.Record
	Code    []string       // see queue.OpaqueRecord
	Keys    recordkey.Ring // decrypt the code
	Secrets []string       // that the function has read
}

// OpenRecord returns the record of a task's last wait, or that of its last failed attempt. It reports whether there is one.
// The caller checks the user's right to read it.
func (s *Service) OpenRecord(ctx context.Context, namespace string, task queue.ID, failed bool) (o OpenedRecord, ok bool, err error) {
	r, call, ok, err := s.server.Record(namespace, task, failed)
	if !ok || err != nil {
		return o, false, err
	}
	o.Code = r.Code
	var base []byte
	values := blobs.Values{Store: s.server.Blobs}
	if r.Blob != "" {
		r.Data, err = values.Get(ctx, r.Blob)
	}
	if err == nil && r.Base != "" {
		base, err = values.Get(ctx, r.Base)
	}
	if err != nil {
		return o, false, fmt.Errorf("fetch the record: %w", err)
	}
	keys, _, err := s.cluster.recordKeys(namespace)
	if err != nil {
		return o, false, fmt.Errorf("read the key of the records: %w", err)
	}
	o.Keys = keys.ring(s.secrets.Keys.Encrypting())
	o.Data, o.Secrets, err = o.Keys.OpenRecord(base, r.Data, call.String())
	return o, err == nil, err
}
