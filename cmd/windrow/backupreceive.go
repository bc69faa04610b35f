package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cluster/backup/s3"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// backupTries is the number of downloads without any progress before a backup is given up.
// backupPause is the time between downloads.
const (
	backupTries = 5
	backupPause = time.Second
)

// backupTo writes a backup to a file, which appears only when it is complete.
func (a *app) backupTo(ctx context.Context, client *windrow.Client, to *backupTarget) (*backupSummary, error) {
	p := &partialBackup{to: to}
	err := a.receiveAll(ctx, client, p)
	if err == nil {
		err = to.Commit()
	}
	if err != nil {
		to.Abort()
		return nil, err
	}
	return &p.summary, nil
}

// receiveAll downloads a backup. If the connection breaks, it continues.
func (a *app) receiveAll(ctx context.Context, client *windrow.Client, p *partialBackup) error {
	for try := 1; ; try++ {
		had := p.size
		err := a.receive(ctx, client, p)
		if err == nil {
			return nil
		}
		if _, unreachable := errors.AsType[*windrow.UnreachableError](err); unreachable && had == 0 && try == 1 {
			return err // nothing has started that could continue
		}
		if p.size > had {
			try = 1
		}
		if !interruptedDownload(err) || ctx.Err() != nil || try == backupTries {
			return err
		}
		fmt.Fprintf(a.errs, "The connection broke, and the backup continues: %s\n", clean(err.Error()))
		select {
		case <-time.After(backupPause):
		case <-ctx.Done():
		}
	}
}

// partialBackup is a file with the beginning of a backup.
type partialBackup struct {
	to      *backupTarget
	size    int64     // up to the last complete blob
	after   string    // highest digest up to which all blobs are complete; empty without one
	since   time.Time // start of the first download
	summary backupSummary
}

// allBlobs is a digest that no blob exceeds.
var allBlobs = "sha256:" + strings.Repeat("f", 64)

// receive appends to the backup, and remembers how much of it can be used if it fails.
func (a *app) receive(ctx context.Context, client *windrow.Client, p *partialBackup) error {
	if err := p.to.Rewind(); err != nil {
		return err
	}
	get, open := client.Backups.Download, backup.NewReader
	if after := p.after; after != "" {
		get, open = func(ctx context.Context, w io.Writer) error {
			return client.Backups.ResumeDownload(ctx, w, after, p.since)
		}, backup.NewContinuation
	}
	show, done := a.showTransfer("Backup")
	defer done()
	before := p.size
	return download(p.to, func(w io.Writer) error { return get(ctx, w) }, func(r io.Reader) error {
		b, err := open(r)
		if err != nil {
			return err
		}
		if p.since.IsZero() {
			p.since = b.Info.CreatedAt.Time
		}
		blobs := true // the state has not started
		err = eachEntry(b, func(e *backup.Entry) error {
			if e.State != nil {
				blobs = false
				if p.after != "" {
					p.after = allBlobs
				}
			}
			n, err := io.Copy(io.Discard, b)
			if err != nil {
				return err
			}
			p.summary.add(e, n)
			if blobs {
				p.size, p.after = before+b.Offset(), max(p.after, e.Digest)
				p.to.Keep(p.size)
			}
			show(before+b.Offset(), b.Info.Size)
			return nil
		})
		p.summary.Backup = b.Info
		return err
	})
}

// interruptedDownload reports whether another try may help. Refusals of the server and
// errors of the place where the backup is stored are final.
func interruptedDownload(err error) bool {
	var refused *windrow.APIError
	var local *os.PathError
	var remote *s3.Error
	return !errors.As(err, &refused) && !errors.As(err, &local) && !errors.As(err, &remote)
}

// download writes what get writes to w, and checks it at the same time.
func download(w io.Writer, get func(io.Writer) error, check func(io.Reader) error) error {
	r, copied := io.Pipe()
	checked := make(chan error, 1)
	go func() {
		err := check(r)
		_ = r.CloseWithError(err) // a damaged backup ends the download
		checked <- err
	}()
	err := get(io.MultiWriter(w, copied))
	_ = copied.CloseWithError(err) // nil means the end of the file
	if damaged := <-checked; err == nil || errors.Is(damaged, backup.ErrDamaged) {
		return damaged
	}
	return err
}

// showTransfer shows the progress of a transfer on a terminal. The second function clears
// the line.
func (a *app) showTransfer(name string) (show func(have, total int64), done func()) {
	if a.json() || !newScreen(a.errs).terminal {
		return func(int64, int64) {}, func() {}
	}
	var last time.Time
	return func(have, total int64) {
		if now := time.Now(); now.Sub(last) >= uploadStep {
			last = now
			fmt.Fprintf(a.errs, "\r\x1b[K%s: %s of about %s", name, size(have), size(max(have, total)))
		}
	}, func() { fmt.Fprint(a.errs, "\r\x1b[K") }
}
