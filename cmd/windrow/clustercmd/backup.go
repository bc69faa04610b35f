package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cluster/backup/s3"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) backupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the whole cluster while it runs",
		Long: `Back up the whole cluster while it runs: tasks, runs, modules, settings and blobs. FILE
can be - for standard output, or the URL of an object on an S3 server. If it ends with a
slash, it is a folder, and the backup gets a name with the current time.

The file appears only when the backup is complete, and replaces an older one. If the
connection breaks, the backup continues, from another server if necessary.

Secrets stay encrypted. The backup does not contain their key, so keep a copy of the
--secrets-key-file in another place, or of secrets.key in the data directory of a server if
you have none or have replaced the key.`,
		Example: "  windrow cluster backup windrow.backup\n  windrow cluster backup - | ssh nas 'cat > windrow.backup'\n" +
			"  windrow cluster backup s3://backups/windrow/\n  windrow " +
			"cluster backup verify windrow.backup",
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			client, err := g.app.Connect()
			if err != nil {
				return err
			}
			if args[0] == "-" {
				s := &backupSummary{}
				show, done := g.showTransfer("Backup")
				err := download(g.app.Out, func(w io.Writer) error { return client.Backups.Download(cmd.Context(), w) }, func(r io.Reader) error {
					b, err := backup.NewReader(r)
					if err != nil {
						return err
					}
					return s.read(b, show)
				})
				done()
				if err != nil {
					return err
				}
				_, err = fmt.Fprintln(g.app.Err, s.text())
				return err
			}
			to, err := g.createBackup(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			s, err := g.backupTo(cmd.Context(), client, to)
			if err != nil {
				return err
			}
			return g.app.Say(s, "%s: %s", to, s.text())
		},
	}
	cmd.AddCommand(g.backupVerify(), g.backupList())
	return cmd
}

func (g *Group) backupVerify() *cobra.Command {
	return &cobra.Command{
		Use:     "verify FILE",
		Short:   "Check that a backup is complete and undamaged",
		Example: "  windrow cluster backup verify windrow.backup",
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := g.openInput(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			defer f.Close()
			s, err := summarize(f)
			if err != nil {
				return cli.FailCheck(fmt.Errorf("%s: %w", args[0], err))
			}
			if n := len(s.Backup.MissingBlobs); n > 0 {
				return cli.FailCheck(fmt.Errorf("%s is intact, but lacks %d blobs that were missing on every server, such as %s. "+
					"Keep an older backup that has them", args[0],
					n, s.Backup.MissingBlobs[0]))

			}
			return g.app.Say(s, "%s is complete: %s", args[0], s.text())
		},
	}
}

// listedBackup is a file in a folder of backups.
type listedBackup struct {
	Name      string    `json:"name"`
	Size      int64     `json:"size"` // in bytes
	WrittenAt wire.Time `json:"written_at"`
}

func (g *Group) backupList() *cobra.Command {
	return &cobra.Command{
		Use:   "list FOLDER",
		Short: "List the backups in a folder, oldest first",
		Long: "List the backups in a folder or in a bucket of an S3 server, oldest first. These are all files whose names end with .backup. " +
			"Unfinished backups are not listed.",
		Example: "  windrow cluster backup list s3://backups/windrow\n  windrow cluster backup list /mnt/backups",
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := listBackups(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			t := terminal.NewTable("NAME", ">SIZE", "WRITTEN")
			return cli.ShowList(g.app, eachBackup(list), 0, t, func(b listedBackup) []string {
				return []string{b.Name, terminal.Size(b.Size), g.app.Ago(b.WrittenAt.Time)}
			})
		},
	}
}

// backupSummary describes the content of a backup.
type backupSummary struct {
	Backup wire.Backup `json:"backup"`
	Blobs  int         `json:"blobs"`
	Size   int64       `json:"size"` // bytes before compression

	// After an interrupted download, the state and some blobs are read twice.
	seen  map[string]bool // digests of the blobs
	state int64           // size of the state
}

// add adds an entry whose data is complete. size is that of the data in bytes.
func (s *backupSummary) add(e *backup.Entry, size int64) {
	switch {
	case e.State != nil:
		s.Size -= s.state
		s.state = size
	case s.seen[e.Digest]:
		return
	default:
		if s.seen == nil {
			s.seen = map[string]bool{}
		}
		s.seen[e.Digest] = true
		s.Blobs++
	}
	s.Size += size
}

// title says which backup it is.
func (s *backupSummary) title() string {
	return fmt.Sprintf("backup of %s by %s, with %d blobs and %s of data", s.Backup.CreatedAt.UTC().Format("2006-01-02 15:04:05 UTC"), s.Backup.Node, s.Blobs,
		terminal.Size(s.Size))
}

// text also says what is needed to restore the backup.
func (s *backupSummary) text() string {
	text := s.title()
	if keys := s.Backup.SecretsKeys; len(keys) > 0 {
		text += ". Its secrets are encrypted. To restore them, you need a --secrets-key-file with key " + strings.Join(keys, ", ")
	}
	if n := len(s.Backup.MissingBlobs); n > 0 {
		text += fmt.Sprintf(". It lacks %d blobs that no server had any more, such as %s", n, s.Backup.MissingBlobs[0])
	}
	return text
}

// eachBackup iterates over a list without errors.
func eachBackup(list []listedBackup) iter.Seq2[listedBackup, error] {
	return func(yield func(listedBackup, error) bool) {
		for _, b := range list {
			if !yield(b, nil) {
				return
			}
		}
	}
}

// summarize reads and verifies a whole backup.
func summarize(r io.Reader) (*backupSummary, error) {
	b, err := backup.NewReader(r)
	if err != nil {
		return nil, err
	}
	s := &backupSummary{}
	return s, s.read(b, func(int64, int64) {})
}

// read reads and verifies a whole backup, and calls progress regularly.
func (s *backupSummary) read(b *backup.Reader, progress func(have, total int64)) error {
	err := eachEntry(b, func(e *backup.Entry) error {
		for size := int64(0); ; {
			n, err := io.CopyN(io.Discard, b, terminal.UploadShown)
			size += n
			progress(s.Size+size, b.Info.Size)
			if errors.Is(err, io.EOF) {
				s.add(e, size)
				return nil
			}
			if err != nil {
				return err
			}
		}
	})
	s.Backup = b.Info
	return err
}

// eachEntry calls fn for each entry of a backup.
func eachEntry(b *backup.Reader, fn func(e *backup.Entry) error) error {
	for {
		e, err := b.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = fn(e)
		}
		if err != nil {
			return err
		}
	}
}

// backupTries is the number of downloads without any progress before a backup is given up.
// backupPause is the time between downloads.
const (
	backupTries = 5
	backupPause = time.Second
)

// backupTo writes a backup to a file, which appears only when it is complete.
func (g *Group) backupTo(ctx context.Context, client *windrow.Client, to *backupTarget) (*backupSummary, error) {
	p := &partialBackup{to: to}
	err := g.receiveAll(ctx, client, p)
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
func (g *Group) receiveAll(ctx context.Context, client *windrow.Client, p *partialBackup) error {
	for try := 1; ; try++ {
		had := p.size
		err := g.receive(ctx, client, p)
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
		fmt.Fprintf(g.app.Err, "The connection broke, and the backup continues: %s\n", terminal.Clean(err.Error()))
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
func (g *Group) receive(ctx context.Context, client *windrow.Client, p *partialBackup) error {
	if err := p.to.Rewind(); err != nil {
		return err
	}
	get, open := client.Backups.Download, backup.NewReader
	if after := p.after; after != "" {
		get, open = func(ctx context.Context, w io.Writer) error {
			return client.Backups.ResumeDownload(ctx, w, after, p.since)
		}, backup.NewContinuation
	}
	show, done := g.showTransfer("Backup")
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
func (g *Group) showTransfer(name string) (show func(have, total int64), done func()) {
	if g.app.JSON() || !terminal.NewScreen(g.app.Err).Terminal {
		return func(int64, int64) {}, func() {}
	}
	var last time.Time
	return func(have, total int64) {
		if now := time.Now(); now.Sub(last) >= terminal.UploadStep {
			last = now
			fmt.Fprintf(g.app.Err, "\r\x1b[K%s: %s of about %s", name, terminal.Size(have), terminal.Size(max(have, total)))
		}
	}, func() { fmt.Fprint(g.app.Err, "\r\x1b[K") }
}
