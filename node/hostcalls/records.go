package hostcalls

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/recordkey"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// recordKeyName is the name of a namespace's only document of the kind command.KindRecordKey.
const recordKeyName = "records"

var errNoRecordKey = errors.New("this server lacks the key that encrypts it: start the servers with a --secrets-key-file that contains that key")

// Peers is what host calls need of other nodes.
type Peers struct {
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

// Key implements capability.Records. The first call of a namespace creates its key. A server that lacks the key for secrets, as after
// it has joined, asks the others.
func (c *recordCalls) Key(ctx context.Context, task queue.ID, fence queue.Fence, forwarded bool) ([]byte, error) {
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Linearizable)
	if err != nil {
		return nil, err
	}
	m, namespace, canSeal := c.server.Machine(), t.Spec.Namespace, c.secrets.Keys.Encrypting() != ""
	key, version, err := c.recordKey(namespace)
	switch {
	case err == nil:
		return key[:], nil
	case version == command.NoVersion && canSeal:
		return c.createKey(ctx, &t, version)
	case forwarded:
		return nil, err
	}
	switch theirs, err := c.keyOfOthers(ctx, &t); {
	case !errors.Is(err, errNoRecordKey), m.NeedsRecordKey(namespace):
		return theirs, err
	case canSeal: // it is lost, as after a restore, but only failed attempts have used it
		return c.createKey(ctx, &t, version)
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
	request, _ := json.Marshal(&worker.HostCall{ID: t.ID, Fence: t.Fence, Op: worker.OpRecordKey, Data: []byte("forwarded")}) // it always encodes
	missing := errNoRecordKey
	for _, addr := range c.Others() {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		raw, err := c.server.Net.Call(ctx, addr, callHostCall, request)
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

func (c *recordCalls) createKey(ctx context.Context, t *queue.View, ifVersion uint32) ([]byte, error) {
	var key recordkey.Key
	_, _ = rand.Read(key[:]) // it never fails
	put := &command.PutDocument{Kind: command.KindRecordKey, Namespace: t.Spec.Namespace, Name: recordKeyName, IfVersion: ifVersion}
	sealed, err := c.secrets.Keys.Seal(key[:], put.Kind, put.Namespace, put.Name)
	if err != nil {
		return nil, err
	}
	put.Body, _ = json.Marshal(&command.Secret{Sealed: sealed}) // strings always encode
	if c.propose(ctx, t.ID, "key", put) != nil {                // another call may have been first
		return nil, capability.ErrUnavailable
	}
	return key[:], nil
}

// recordKey also returns the version of the key's document, even with an error.
func (c clusterCalls) recordKey(namespace string) (key recordkey.Key, version uint32, err error) {
	d, ok := c.server.Machine().Document(command.KindRecordKey, namespace, recordKeyName, 0)
	if !ok {
		return key, command.NoVersion, errNoRecordKey
	}
	var body command.Secret
	_ = json.Unmarshal(d.Body, &body) // createKey has written it
	raw, err := c.secrets.Keys.Open(body.Sealed, d.Kind, d.Namespace, d.Name)
	if err != nil || len(raw) != len(key) {
		return key, d.Version, errNoRecordKey
	}
	return recordkey.Key(raw), d.Version, nil
}

// Save implements capability.Records.
func (c *recordCalls) Save(ctx context.Context, task queue.ID, fence queue.Fence, encoded []byte) error {
	r, err := queue.DecodeRecord(encoded)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(r.Blobs(), func(digest string) bool { return !c.CanReference(ctx, digest) }) {
		return errors.New("the record names a blob that this worker has not stored")
	}
	return c.propose(ctx, task, "record", &command.SaveRecord{ID: task, Fence: fence, Record: r})
}

// OpenedRecord is a decrypted record. It contains whatever its function has seen.
type OpenedRecord struct {
	Data    []byte        // for host.Attempt.Record
	Code    []string      // see queue.Record
	Key     recordkey.Key // opens the code
	Secrets []string      // that the function has read
}

// OpenRecord returns the record of a task's last wait, or that of its last failed attempt. It reports whether there is one.
// The caller checks the user's right to read it.
func (l *Local) OpenRecord(ctx context.Context, namespace string, task queue.ID, failed bool) (o OpenedRecord, ok bool, err error) {
	r, ok, err := l.server.Record(namespace, task, failed)
	if !ok || err != nil {
		return o, false, err
	}
	if o.Code = r.Code; r.Blob != "" {
		if r.Data, err = (blobs.Values{Store: l.server.Blobs}).Get(ctx, r.Blob); err != nil {
			return o, false, fmt.Errorf("fetch the record: %w", err)
		}
	}
	if o.Key, _, err = l.cluster.recordKey(namespace); err != nil {
		return o, false, fmt.Errorf("read the key of the records: %w", err)
	}
	o.Data, o.Secrets, err = o.Key.OpenRecord(r.Data, task.String())
	return o, err == nil, err
}
