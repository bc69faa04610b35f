package backups

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// callRestore asks the leader to restore a backup.
const callRestore = "node.restore"

// restoreWithin limits the time of a restore. Once Raft has started it, it cannot be
// cancelled.
const restoreWithin = 6 * time.Hour

// CheckRestore implements backups.Backend.
func (s *Service) CheckRestore(ctx context.Context, c *wire.RestoreCheck) (missing []string, err error) {
	s.server.Blobs.KeepForRestore()
	if err := s.server.CatchUp(ctx); err != nil {
		return nil, err
	}
	if err := s.restorable(ctx, &c.Backup, c.Replace); err != nil {
		return nil, err
	}
	for _, digest := range c.Blobs {
		if !s.server.Blobs.Local.Has(digest) {
			missing = append(missing, digest)
		}
	}
	return missing, nil
}

// restorable refuses a backup that this cluster cannot use, and a restore that would
// delete data by mistake.
func (s *Service) restorable(ctx context.Context, b *wire.Backup, replace bool) error {
	if b.StateMachineVersion > state.Version {
		return refusal.New(wire.CodeConflict,
			"the backup was written by windrowd %s, which is newer than this one, %s: upgrade all servers first", b.Version, s.cfg.Release)
	}
	if b.StateMachineVersion < state.OldestVersion {
		return refusal.New(wire.CodeConflict, "the backup was written by windrowd %s, which is no longer supported: restore it with that version", b.Version)
	}
	for _, id := range b.SecretsKeys {
		if !s.keys.Has(id) {
			return refusal.New(wire.CodeNoSecretsKey,
				"the backup's secrets are encrypted with key %s, which server %s lacks: start all servers with a --secrets-key-file that contains it. "+
					"If the key is lost, add --without-secrets-key, and set all secrets again after the restore", id, s.server.ID)
		}
	}
	if replace {
		return nil
	}
	found, err := s.findData(ctx)
	if err == nil && found != "" {
		err = refusal.New(wire.CodeConflict,
			"nothing was changed: this cluster is in use, because it has %s. Restore into a new cluster, or add --replace to delete all its data", found)
	}
	return err
}

// dataKinds are the documents that a new cluster does not have.
var dataKinds = []string{command.KindModule, command.KindWorkflow, command.KindSchedule, command.KindWebhook, command.KindVariable,
	command.KindSecret, command.KindConnection, command.KindPool, command.KindQueue}

// findData returns an example of what users have stored, or nothing for a new cluster.
func (s *Service) findData(ctx context.Context) (string, error) {
	for _, kind := range dataKinds {
		for _, d := range s.server.Machine().DocumentsOfKind(kind) {
			if d.Name != queue.Builtin {
				return fmt.Sprintf("the %s %q", kind, d.Name), nil
			}
		}
	}
	names := []string{queue.DefaultNamespace}
	for _, ns := range s.server.Namespaces() {
		names = append(names, ns.Name)
	}
	for _, ns := range names {
		tasks, _, err := s.server.Tasks(ctx, queue.Filter{Namespace: ns, Limit: 1})
		if err != nil {
			return "", err
		}
		if len(tasks) > 0 {
			return "tasks", nil
		}
	}
	return "", nil
}

// PutRestored implements backups.Backend.
func (s *Service) PutRestored(ctx context.Context, digest string, body io.Reader) error {
	s.server.Blobs.KeepForRestore()
	_, _, err := s.server.Put(ctx, body, digest)
	return err
}

// Restore implements backups.Backend. Only the leader can restore.
func (s *Service) Restore(ctx context.Context, r *wire.Restore) error {
	if leads, err := s.server.AskLeader(ctx, callRestore, r); !leads {
		return err
	}
	return s.restoreHere(ctx, r)
}

// answerRestore restores a backup for another server.
func (s *Service) answerRestore(ctx context.Context, body []byte) ([]byte, error) {
	var r wire.Restore
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, fmt.Errorf("decode the restore: %w", err)
	}
	return nil, server.PeerError(s.restoreHere(ctx, &r))
}

func (s *Service) restoreHere(ctx context.Context, r *wire.Restore) error {
	if !s.restoring.TryLock() {
		return refusal.New(wire.CodeBusy, "a restore is already running: wait until it has ended")
	}
	defer s.restoring.Unlock()
	if err := s.restorable(ctx, &r.Backup, r.Replace); err != nil {
		return err
	}
	if err := s.fetchState(ctx, r.State); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreWithin)
	defer cancel()
	s.server.Log.Warn("restoring a backup, which replaces all data of the cluster", "created", r.Backup.CreatedAt, "by", r.Backup.Node)
	edit := func(to io.Writer, snapshot io.Reader) error { return s.prepareState(to, snapshot, r.Replace) }
	snapshot := endpoint.JoinBlobs(ctx, s.server.Blobs.Open, r.State)
	defer snapshot.Close()
	err := s.server.Cluster().Restore(ctx, snapshot, edit)
	if errors.Is(err, cluster.ErrBackup) || errors.Is(err, store.ErrSnapshot) {
		return refusal.New(wire.CodeBadRequest, "the state of the backup is damaged, or comes from an unreleased version: %v", err)
	}
	return server.APIError(err)
}

// prepareState copies the state of a backup, and pauses it. With keepAccess, the copy has the tokens and the audit log that
// the cluster has now. Otherwise, a restore would undo revocations and hide what has happened since the backup.
func (s *Service) prepareState(to io.Writer, snapshot io.Reader, keepAccess bool) error {
	var patches []store.Patch
	for _, edit := range s.server.Machine().RestoreEdits() {
		patches = append(patches, store.Edit(edit.Prefix, edit.Apply))
	}
	if keepAccess {
		now := s.server.Store()
		patches = append(patches, now.Keep(keys.ByNames(keys.KindDocument, command.KindToken)),
			now.Keep(keys.Prefix(keys.KindAudit)), now.Keep(keys.Prefix(keys.KindAuditHead)))
	}
	size, err := store.Overlay(to, snapshot, patches...)
	if err != nil {
		return err
	}
	return s.checkSpace(2 * size) // for the new database, and for Raft's copy of the snapshot
}

// fetchState fetches the parts of the state that this node lacks.
func (s *Service) fetchState(ctx context.Context, parts []string) error {
	var size int64
	for _, digest := range parts {
		if err := s.server.Blobs.Fetch(ctx, digest); err != nil {
			return blobs.APIError(err)
		}
		k, err := s.server.Blobs.Size(digest)
		if err != nil {
			return blobs.APIError(err)
		}
		size += k
	}
	return s.checkSpace(2 * size) // for the joined parts, and for the copy of prepareState
}

// checkSpace refuses a restore whose next step writes more bytes than fit, because a full disk would stop
// the leader in the middle of it.
func (s *Service) checkSpace(size int64) error {
	free, err := s.server.Store().FreeSpace()
	if need := size + resources.MinFree; err == nil && free.Free < need {
		return refusal.New(wire.CodeDiskFull, "nothing was changed: the restore needs %s of free disk space on server %s, which has %s",
			resources.MiB(need), s.server.ID, resources.MiB(free.Free))
	}
	return err
}

// readBlob returns the verified bytes of a blob.
func (s *Service) readBlob(ctx context.Context, digest string) (*bytes.Reader, error) {
	r, size, err := s.server.Blobs.Replicator.Open(ctx, digest)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, err = io.Copy(b, r)
	return bytes.NewReader(b.Bytes()), err
}
