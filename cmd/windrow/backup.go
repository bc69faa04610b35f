package main

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func backupCommand(a *app) *cobra.Command {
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
		Args: want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			client, err := a.connect()
			if err != nil {
				return err
			}
			if args[0] == "-" {
				s := &backupSummary{}
				show, done := a.showTransfer("Backup")
				err := download(a.out, func(w io.Writer) error { return client.Backups.Download(cmd.Context(), w) }, func(r io.Reader) error {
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
				_, err = fmt.Fprintln(a.errs, s.text())
				return err
			}
			to, err := a.createBackup(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			s, err := a.backupTo(cmd.Context(), client, to)
			if err != nil {
				return err
			}
			return a.say(s, "%s: %s", to, s.text())
		},
	}
	cmd.AddCommand(backupVerify(a), backupList(a))
	return cmd
}

func backupVerify(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "verify FILE",
		Short:   "Check that a backup is complete and undamaged",
		Example: "  windrow cluster backup verify windrow.backup",
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := a.openInput(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			defer f.Close()
			s, err := summarize(f)
			if err != nil {
				return failCheck(fmt.Errorf("%s: %w", args[0], err))
			}
			if n := len(s.Backup.MissingBlobs); n > 0 {
				return failCheck(fmt.Errorf("%s is undamaged, but lacks %d blobs that no server had any more, such as %s. Keep an older backup that has them", args[0],
					n, s.Backup.MissingBlobs[0]))

			}
			return a.say(s, "%s is complete: %s", args[0], s.text())
		},
	}
}

// listedBackup is a file in a folder of backups.
type listedBackup struct {
	Name      string    `json:"name"`
	Size      int64     `json:"size"` // in bytes
	WrittenAt wire.Time `json:"written_at"`
}

func backupList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "list FOLDER",
		Short: "List the backups in a folder, oldest first",
		Long: "List the backups in a folder or in a bucket of an S3 server, oldest first. These are all files whose names end with .backup. " +
			"Unfinished ones are not among them.",
		Example: "  windrow cluster backup list s3://backups/windrow\n  windrow cluster backup list /mnt/backups",
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := listBackups(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			t := newTable("NAME", ">SIZE", "WRITTEN")
			return showList(a, eachBackup(list), 0, t, func(b listedBackup) []string {
				return []string{b.Name, size(b.Size), ago(a.now(), b.WrittenAt.Time)}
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
		size(s.Size))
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
			n, err := io.CopyN(io.Discard, b, uploadShown)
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
