// Package backups writes and restores backups of the cluster, on request and on a schedule.
package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	backupapi "github.com/windrow-dev/windrow/api/backups"
	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/keys"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Config configures the backups of a server.
type Config struct {
	// Dir is the folder or S3 URL for scheduled backups. If it is empty, there are none.
	Dir   string
	Every time.Duration // between scheduled backups
	Keep  int           // number of scheduled backups
	// Release is the version of the program.
	Release string
	// Cluster returns the cluster's id, which is zero until it exists.
	Cluster func() peer.ClusterID
}

// Service implements the endpoints of backups.
type Service struct {
	cfg    Config
	server *server.Server
	keys   *keys.Manager

	// missing is the number of blobs that the last scheduled backup of this node lacks.
	missing atomic.Int64
	// failed reports whether its last try has failed. writingSince is the start of the current one, or nil.
	failed       atomic.Bool
	writingSince atomic.Pointer[time.Time]
	restoring    sync.Mutex
}

// New returns the service of a started server, and restores backups for other servers.
func New(cfg Config, of *server.Server, k *keys.Manager) (*Service, error) {
	s := &Service{cfg: cfg, server: of, keys: k}
	if cfg.Dir != "" {
		if _, err := s.scheduledBackups(); err != nil {
			return nil, fmt.Errorf("--backup-dir: %w", err)
		}
	}
	of.Net.HandleCall(callRestore, s.answerRestore)
	return s, nil
}

// WriteBackup implements backups.Backend. Most blobs precede the state, because they take
// most of the time. So the state is as new as possible, and blobs are kept only briefly.
func (s *Service) WriteBackup(ctx context.Context, to io.Writer, from backupapi.Position) error {
	_, err := s.writeBackup(ctx, to, from)
	return err
}

// writeBackup writes a backup, and returns its description.
func (s *Service) writeBackup(ctx context.Context, to io.Writer, from backupapi.Position) (*wire.Backup, error) {
	w, err := backup.NewWriter(to, s.describeBackup(), from.After != "")
	if err != nil {
		return nil, err
	}
	info, err := s.writeEntries(ctx, w, from)
	if err != nil {
		if ctx.Err() == nil {
			s.server.Log.Warn("failed to write a backup", "err", err)
		}
		return nil, errors.Join(err, w.Fail(err))
	}
	return info, w.End(info)
}

// maxMissing is the limit of blobs that a description lists.
const maxMissing = 10_000

func (s *Service) writeEntries(ctx context.Context, w *backup.Writer, from backupapi.Position) (*wire.Backup, error) {
	if err := s.server.CatchUp(ctx); err != nil {
		return nil, err
	}
	for _, digest := range s.server.MissingBlobs() { // so that the order of the blobs is the same on all servers
		if err := s.server.Blobs.Fetch(ctx, digest); err != nil && ctx.Err() != nil {
			return nil, err
		}
	}
	files := blobBackup{of: s, to: w, from: from, sent: map[string]bool{}}
	if err := files.write(ctx); err != nil {
		return nil, err
	}
	defer s.server.Blobs.KeepForBackup()()
	info := s.describeBackup()
	if err := w.State(info, func(w io.Writer) error { return s.server.Cluster().Backup(ctx, w) }); err != nil {
		return nil, err
	}
	if err := files.write(ctx); err != nil { // those that were added in the meantime
		return nil, err
	}
	if missing := files.missing(); len(missing) > 0 {
		s.server.Log.Error("a backup lacks blobs that no server has", "blobs", len(missing), "first", missing[0])
		info.MissingBlobs = missing[:min(len(missing), maxMissing)]
	}
	// During a rotation, the state can contain secrets of both keys.
	info.SecretsKeys = slices.Compact(slices.Sorted(slices.Values(append(info.SecretsKeys, s.keys.InUse()...))))
	return info, nil
}

// describeBackup returns what a restore must know.
func (s *Service) describeBackup() *wire.Backup {
	b := &wire.Backup{CreatedAt: wire.At(time.Now().UnixNano()), Node: s.server.Cluster().ID(), Version: s.cfg.Release,
		StateMachineVersion: s.server.Machine().Version(), SecretsKeys: s.keys.InUse()}
	_ = s.server.Blobs.Local.List(func(i blob.Info) bool { b.Size += i.Size; return true }) // the size is only for showing progress
	return b
}

// blobBackup writes each blob of this node once.
type blobBackup struct {
	of     *Service
	to     *backup.Writer
	from   backupapi.Position
	sent   map[string]bool
	failed []string // in the last call of write
}

// missing returns the referenced blobs that could not be written.
func (b *blobBackup) missing() []string {
	return slices.DeleteFunc(b.failed, func(digest string) bool { return !b.of.server.Machine().Referenced(digest) })
}

// has reports whether the client has a blob from an interrupted download. That download
// wrote the blobs in order, but it may lack blobs that were uploaded shortly before it
// started. They had no references then.
func (b *blobBackup) has(i *blob.Info) bool {
	return i.Digest <= b.from.After && i.Touched.Before(b.from.Since.Add(-2*blobs.KeepUnused))
}

// write writes all blobs that were not written yet, in order. The last ones are those that
// only other servers have. It tries those again that have failed before.
func (b *blobBackup) write(ctx context.Context) error {
	var list []string
	err := b.of.server.Blobs.Local.List(func(i blob.Info) bool {
		if !b.sent[i.Digest] && !b.has(&i) {
			list = append(list, i.Digest)
		}
		return true
	})
	if err != nil {
		return err
	}
	list = slices.Concat(list, b.of.server.Blobs.Wanted(), b.failed)
	b.failed = nil
	for _, digest := range list {
		if b.sent[digest] || slices.Contains(b.failed, digest) {
			continue
		}
		if err := b.one(ctx, digest); err != nil {
			return fmt.Errorf("back up blob %s: %w", digest, err)
		}
	}
	return nil
}

// one writes a blob. It reads the whole blob first, so that damaged bytes are never
// written.
func (b *blobBackup) one(ctx context.Context, digest string) error {
	data, err := b.of.readBlob(ctx, digest)
	if errors.Is(err, blob.ErrDamaged) { // it was moved away; fetch it from another server
		data, err = b.of.readBlob(ctx, digest)
	}
	if err == nil {
		b.sent[digest] = true
		return b.to.Blob(digest, data)
	}
	if ctx.Err() != nil {
		return err
	}
	b.failed = append(b.failed, digest)
	return nil
}
