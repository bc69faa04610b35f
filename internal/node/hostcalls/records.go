package hostcalls

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/node/blobs"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/recordkey"
)

// recordKeyName is the name of a namespace's only document of the kind command.KindRecordKey.
const recordKeyName = "records"

var errNoRecordKey = errors.New("the namespace has no key for records")

// recordCalls implements capability.Records.
type recordCalls struct {
	clusterCalls
	canReference func(ctx context.Context, digest string) bool
}

// Key implements capability.Records. The first call of a namespace creates its key.
func (c recordCalls) Key(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error) {
	if _, err := c.server.Sync(ctx, fence.Index, api.Linearizable); err != nil {
		return nil, capability.ErrUnavailable
	}
	t, ok := c.attempt(task, fence)
	if !ok {
		return nil, errNotCurrent
	}
	namespace := t.Spec.Namespace
	if key, err := c.recordKey(namespace); !errors.Is(err, errNoRecordKey) {
		return key[:], err
	}
	var key recordkey.Key
	_, _ = rand.Read(key[:]) // it never fails
	sealed, err := c.secrets.Seal(key[:], command.KindRecordKey, namespace, recordKeyName)
	if err != nil {
		return nil, err
	}
	body, _ := json.Marshal(&command.Secret{Sealed: sealed}) // strings always encode
	put := &command.PutDocument{Kind: command.KindRecordKey, Namespace: namespace, Name: recordKeyName, Body: body, IfVersion: command.NoVersion}
	if c.propose(ctx, task, "key", put) != nil { // another call may have been first
		return nil, capability.ErrUnavailable
	}
	return key[:], nil
}

func (c clusterCalls) recordKey(namespace string) (key recordkey.Key, err error) {
	d, ok := c.server.Machine().Document(command.KindRecordKey, namespace, recordKeyName, 0)
	if !ok {
		return key, errNoRecordKey
	}
	var body command.Secret
	if err := json.Unmarshal(d.Body, &body); err != nil {
		return key, err
	}
	raw, err := c.secrets.Keys.Open(body.Sealed, d.Kind, d.Namespace, d.Name)
	if err != nil || len(raw) != len(key) {
		return key, errors.New("this server cannot decrypt it: run windrow cluster secrets-key rotate, which gives all servers the same keys")
	}
	return recordkey.Key(raw), nil
}

// Save implements capability.Records.
func (c recordCalls) Save(ctx context.Context, task queue.ID, fence queue.Fence, encoded []byte) error {
	r, err := queue.DecodeRecord(encoded)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(r.Blobs(), func(digest string) bool { return !c.canReference(ctx, digest) }) {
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
	if o.Key, err = l.cluster.recordKey(namespace); err != nil {
		return o, false, fmt.Errorf("read the key of the records: %w", err)
	}
	o.Data, o.Secrets, err = o.Key.OpenRecord(r.Data, task.String())
	return o, err == nil, err
}
