package clustercmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cluster/backup/s3"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) restoreCommand() *cobra.Command {
	r := &restoration{group: g}
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup into a new cluster",
		Long: `Restore a backup into a new cluster. FILE can be - for standard input, or the URL of an
object on an S3 server.

The command first verifies the whole backup, and uploads it before it changes anything. If
it is interrupted, run it again to continue. The restored cluster is paused until you run
windrow cluster resume.

Start the servers of the new cluster with the --secrets-key-file of the old one, because the
backup does not contain that key. After the restore, the tokens of the backup are valid,
including any that you revoked later. With --replace, the cluster keeps its own tokens and
its audit log instead.`,
		Example: "  windrow cluster restore windrow.backup\n" +
			"  windrow cluster restore s3://backups/windrow/windrow-2026-12-24T03-00-00Z.backup\n  windrow cluster restore --replace " +
			"windrow.backup",
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			r.client, err = g.app.Connect()
			if err != nil {
				return err
			}
			f, done, err := g.seekable(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			defer done()
			r.file = f
			s, err := r.run(cmd.Context())
			if errors.Is(err, backup.ErrDamaged) {
				return cli.AsUsage(fmt.Errorf("nothing was changed: %s: %w", args[0], err))
			}
			if err != nil {
				return err
			}
			tokens := "Only the backup's tokens are valid now. If you have revoked tokens since then, revoke them again"
			if r.replace {
				tokens = "The cluster has kept its tokens and its audit log"
			}
			return g.app.Say(s, "restored the %s. %s. Nothing runs until you resume the cluster with: windrow cluster resume", s.title(), tokens)
		},
	}
	cmd.Flags().BoolVar(&r.replace, "replace", false, "restore into a cluster that is in use, and delete all its data except tokens and the audit log")
	cmd.Flags().BoolVar(&r.withoutKey, "without-secrets-key", false,
		"restore without the key that encrypts the backup's secrets; you must then set all secrets again")
	return cmd
}

func (g *Group) resumeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "resume",
		Short: "Let a restored cluster start its work",
		Long: `Let a restored cluster run its tasks, schedules, webhooks and scheduled backups.

Tasks that were unfinished at the time of the backup run again, even if they finished later.
Revoke those that must not, or stop their namespace, before you resume. Namespaces, modules,
queues and schedules that are stopped or paused stay that way.`,
		Example: "  windrow cluster resume",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			if err := c.Cluster.Resume(cmd.Context()); err != nil {
				return err
			}
			return g.app.Say(map[string]bool{"paused": false}, "resumed the cluster")
		}),
	}
}

// seekable opens a file or an object, which can be read several times. It copies standard
// input to a temporary file.
func (g *Group) seekable(ctx context.Context, name string) (from io.ReadSeeker, done func(), err error) {
	if s3.IsURL(name) {
		o, err := readObject(ctx, name)
		return o, func() { _ = o.Close() }, err
	}
	if name != "-" {
		f, err := os.Open(name)
		return f, func() { _ = f.Close() }, err
	}
	f, err := os.CreateTemp("", "windrow-restore-*")
	if err != nil {
		return nil, nil, err
	}
	done = func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) }
	if _, err = io.Copy(f, g.app.In); err != nil {
		done()
		return nil, nil, fmt.Errorf("read standard input: %w", err)
	}
	return f, done, nil
}

// restoration restores one backup.
type restoration struct {
	group               *Group
	client              *windrow.Client
	file                io.ReadSeeker
	replace, withoutKey bool

	about wire.Backup
	blobs []string
	state []string // digests of the uploaded parts of the state
	size  int64
}

const (
	// checkedBlobs is the number of digests in a request.
	checkedBlobs = 10_000
	// uploadsAtOnce is the number of concurrent uploads, which the server limits, too.
	uploadsAtOnce = 3
	// maxBuffered is the size in bytes from which a blob passes through a temporary file instead of memory.
	maxBuffered = 16 << 20
	// restoreRounds limits how often the blobs are checked. After the first round, only
	// those are missing that the server has deleted in the meantime.
	restoreRounds = 5
)

func (r *restoration) run(ctx context.Context) (*backupSummary, error) {
	s, err := r.inspect()
	if err != nil {
		return nil, err
	}
	for range restoreRounds {
		missing, err := r.missing(ctx, r.blobs)
		if err != nil {
			return nil, err
		}
		if len(missing) == 0 && r.state != nil {
			return s, r.client.Backups.Restore(ctx, wire.Restore{Backup: r.about, State: r.state, Replace: r.replace})
		}
		if err := r.upload(ctx, missing); err != nil {
			return nil, err
		}
	}
	return nil, errors.New("nothing was changed: the servers delete the uploaded blobs again. Send all requests to one server, and repeat the command")
}

// inspect verifies the whole backup and lists its blobs.
func (r *restoration) inspect() (*backupSummary, error) {
	if _, err := r.file.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	b, err := backup.NewReader(r.file)
	if err != nil {
		return nil, err
	}
	s := &backupSummary{}
	err = eachEntry(b, func(e *backup.Entry) error {
		n, err := io.Copy(io.Discard, b)
		if err != nil {
			return err
		}
		if e.State == nil && !s.seen[e.Digest] {
			r.blobs = append(r.blobs, e.Digest)
		}
		s.add(e, n)
		return nil
	})
	s.Backup = b.Info
	r.about, r.size = s.Backup, s.Size
	r.about.MissingBlobs = nil
	if r.withoutKey {
		r.about.SecretsKeys = nil
	}
	return s, err
}

// missing returns the blobs that the server lacks. It also checks whether the cluster can
// restore the backup.
func (r *restoration) missing(ctx context.Context, blobs []string) (list []string, err error) {
	for first := true; first || len(blobs) > 0; first = false {
		some := blobs[:min(len(blobs), checkedBlobs)]
		blobs = blobs[len(some):]
		lacks, err := r.client.Backups.CheckRestore(ctx, wire.RestoreCheck{Backup: r.about, Blobs: some, Replace: r.replace})
		if err != nil {
			return nil, err
		}
		list = append(list, lacks...)
	}
	return list, nil
}

// upload uploads the missing blobs and the state.
func (r *restoration) upload(ctx context.Context, missing []string) error {
	if _, err := r.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	b, err := backup.NewReader(r.file)
	if err != nil {
		return err
	}
	slices.Sort(missing)
	u := newUploads(ctx, r.client)
	show, done := r.group.showTransfer("Restore")
	defer done()
	var have int64
	r.state = nil
	err = eachEntry(b, func(e *backup.Entry) error {
		if e.State != nil {
			return r.uploadState(ctx, b, func(n int64) { have += n; show(have, r.size) })
		}
		if _, lacks := slices.BinarySearch(missing, e.Digest); !lacks {
			n, err := io.Copy(io.Discard, b)
			have += n
			return err
		}
		size, err := u.send(e.Digest, b)
		have += size
		show(have, r.size)
		return err
	})
	if failed := u.wait(); err == nil {
		err = failed
	}
	return err
}

// uploadState uploads the state in parts, except those that the server has from an
// earlier try.
func (r *restoration) uploadState(ctx context.Context, in io.Reader, uploaded func(int64)) error {
	part := make([]byte, wire.RestorePart)
	for {
		n, err := io.ReadFull(in, part)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}
		sum := sha256.Sum256(part[:n])
		digest := "sha256:" + hex.EncodeToString(sum[:])
		lacks, err := r.missing(ctx, []string{digest})
		if err == nil && len(lacks) > 0 {
			err = r.client.Backups.UploadBlob(ctx, digest, bytes.NewReader(part[:n]), int64(n))
		}
		if err != nil {
			return err
		}
		r.state = append(r.state, digest)
		uploaded(int64(n))
	}
}

// uploads sends several blobs at the same time.
type uploads struct {
	ctx    context.Context //nolint:containedctx // of one upload
	client *windrow.Client
	slots  chan struct{}
	work   sync.WaitGroup
	mu     sync.Mutex
	err    error // the first error
}

func newUploads(ctx context.Context, client *windrow.Client) *uploads {
	return &uploads{ctx: ctx, client: client, slots: make(chan struct{}, uploadsAtOnce)}
}

// send uploads a blob and returns its size. A large one is complete when send returns.
func (u *uploads) send(digest string, content io.Reader) (size int64, err error) {
	head, err := io.ReadAll(io.LimitReader(content, maxBuffered))
	if err != nil {
		return 0, err
	}
	if len(head) < maxBuffered {
		return int64(len(head)), u.start(digest, head)
	}
	file, err := os.CreateTemp("", "windrow-blob-") // a retry must read it again
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	size, err = io.Copy(file, io.MultiReader(bytes.NewReader(head), content))
	if err != nil {
		return 0, err
	}
	return size, u.client.Backups.UploadBlob(u.ctx, digest, file, size)
}

// start waits for a slot and sends a blob in the background. It returns the error of an
// earlier one.
func (u *uploads) start(digest string, data []byte) error {
	u.slots <- struct{}{}
	u.work.Go(func() {
		defer func() { <-u.slots }()
		if err := u.client.Backups.UploadBlob(u.ctx, digest, bytes.NewReader(data), int64(len(data))); err != nil {
			u.mu.Lock()
			defer u.mu.Unlock()
			if u.err == nil {
				u.err = err
			}
		}
	})
	return u.failed()
}

func (u *uploads) failed() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.err
}

func (u *uploads) wait() error {
	u.work.Wait()
	return u.failed()
}
