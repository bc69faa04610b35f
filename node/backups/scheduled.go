package backups

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"time"

	backupapi "github.com/windrow-dev/windrow/api/backups"
	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/node/doctor"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// CheckEvery is the time between checks whether a backup is due.
const CheckEvery = time.Minute

// scheduledBackups writes backups to a folder while this node leads. The names of the
// files tell when the next one is due. So a new leader continues in a shared folder.
type scheduledBackups struct {
	folder  backupFolder
	cluster string // id in the names of the files
	every   time.Duration
	keep    int
	now     func() time.Time
	// write writes a backup, and returns the number of blobs that it lacks.
	write func(ctx context.Context, to io.Writer) (missing int, err error)
	// last is the start of the newest known backup. Until the next one is due, the folder
	// is not listed.
	last time.Time
}

// RunScheduled writes scheduled backups while this server leads, until ctx ends.
func (s *Service) RunScheduled(ctx context.Context) {
	if s.cfg.Dir == "" {
		return
	}
	var b *scheduledBackups // opened by the leader, because a new cluster has no id before
	write := func() (name string, err error) {
		s.writingSince.Store(new(time.Now()))
		defer func() {
			s.writingSince.Store(nil)
			s.failed.Store(err != nil)
		}()
		if b == nil {
			if b, err = s.scheduledBackups(); err != nil {
				return "", err
			}
		}
		return b.writeIfDue(ctx)
	}
	tick := time.NewTicker(CheckEvery)
	defer tick.Stop()
	for {
		l, changed := s.server.Cluster().Leadership()
		if l.Self && !s.server.Paused() {
			if name, err := write(); err != nil && ctx.Err() == nil {
				s.server.Log.Error("scheduled backup failed, retrying", "dir", s.cfg.Dir, "err", err)
			} else if name != "" {
				s.server.Log.Info("wrote a scheduled backup", "dir", s.cfg.Dir, "file", name)
			}
		}
		select {
		case <-tick.C:
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (s *Service) scheduledBackups() (*scheduledBackups, error) {
	id := s.cfg.Cluster()
	cluster := hex.EncodeToString(id[:4])
	folder, err := openBackupFolder(s.cfg.Dir, cluster+"-"+s.server.ID)
	if err != nil {
		return nil, err
	}
	return &scheduledBackups{folder: folder, cluster: cluster, every: s.cfg.Every, keep: s.cfg.Keep, now: time.Now, write: s.writeScheduled}, nil
}

func (s *Service) writeScheduled(ctx context.Context, to io.Writer) (missing int, err error) {
	info, err := s.writeBackup(ctx, to, backupapi.Position{})
	if err != nil {
		return 0, err
	}
	s.missing.Store(int64(len(info.MissingBlobs)))
	return len(info.MissingBlobs), nil
}

// list returns the names of the cluster's scheduled backups, oldest first.
func (b *scheduledBackups) list(ctx context.Context) ([]string, error) {
	names, err := b.folder.list(ctx)
	names = slices.DeleteFunc(names, func(name string) bool { _, ok := backup.StartOf(b.cluster, name); return !ok })
	slices.Sort(names)
	return names, err
}

// newest returns the start of the newest backup, or the zero time if there is none.
func (b *scheduledBackups) newest(ctx context.Context) (time.Time, error) {
	names, err := b.list(ctx)
	if err != nil || len(names) == 0 {
		return time.Time{}, err
	}
	t, _ := backup.StartOf(b.cluster, names[len(names)-1]) // list has checked it
	return t, nil
}

// writeIfDue writes a backup and deletes the oldest ones, unless the newest one is recent. If the
// new one lacks blobs, it deletes nothing, because the older ones may have them.
func (b *scheduledBackups) writeIfDue(ctx context.Context) (name string, err error) {
	if b.now().Sub(b.last) < b.every {
		return "", nil
	}
	b.last, err = b.newest(ctx)
	if err != nil || b.now().Sub(b.last) < b.every {
		return "", err
	}
	name = backup.ScheduledName(b.cluster, b.now())
	missing := 0
	err = b.folder.create(ctx, name, func(to io.Writer) (err error) {
		missing, err = b.write(ctx, to)
		return err
	})
	if err != nil {
		return "", err
	}
	if missing > 0 {
		return name, nil
	}
	names, err := b.list(ctx)
	for _, old := range names[:max(len(names)-b.keep, 0)] {
		err = errors.Join(err, b.folder.remove(ctx, old))
	}
	return name, err
}

// examineBackupsWithin limits the time for listing the backups on an S3 server.
const examineBackupsWithin = 5 * time.Second

const readTheLog = "Read the log of the node: it says why backups fail."

// Examine looks for scheduled backups that are missing. Only the leader writes them.
func (s *Service) Examine(r *doctor.Report) {
	if l, _ := s.server.Cluster().Leadership(); s.cfg.Dir == "" || !l.Self {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), examineBackupsWithin)
	defer cancel()
	b, err := s.scheduledBackups()
	var last time.Time
	if err == nil {
		last, err = b.newest(ctx)
	}
	switch {
	case err != nil:
		r.Add(wire.SeverityError, "backup", readTheLog, "The folder for scheduled backups cannot be read: %v", err)
	case last.IsZero():
		r.Add(wire.SeverityWarning, "backup", readTheLog, "There is no scheduled backup in %s yet.", s.cfg.Dir)
	case time.Since(last) > 2*s.cfg.Every:
		r.Add(wire.SeverityError, "backup", readTheLog, "The last scheduled backup is from %s.", last.Format(time.DateTime))
	}
}

// Check reports how the scheduled backups of a leader have gone. Unlike Examine, it does not read their folder.
func (s *Service) Check(r *doctor.Report) {
	if l, _ := s.server.Cluster().Leadership(); !l.Self {
		return
	}
	if s.failed.Load() {
		r.Add(wire.SeverityError, "backup", readTheLog, "The last scheduled backup has failed.")
	}
	if since := s.writingSince.Load(); since != nil && time.Since(*since) > max(s.cfg.Every, time.Hour) {
		r.Add(wire.SeverityError, "backup", "Check the storage of --backup-dir.", "The scheduled backup from %s has not finished.", since.Format(time.DateTime))
	}
	if missing := s.missing.Load(); missing > 0 {
		r.Add(wire.SeverityError, "backup", "Start all servers, then upload missing modules again. Keep the older backups as long as you need these blobs.",
			"The last scheduled backup lacks %d blobs that no server had. So older backups are no longer deleted.", missing)
	}
}

// Failing reports whether Check finds a problem.
func (s *Service) Failing() bool {
	var r doctor.Report
	s.Check(&r)
	return len(r.Findings) > 0
}
