package cluster

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"time"

	"github.com/hashicorp/raft"
)

// A backup of the state contains a line that names the format, the state machine's snapshot,
// the index and term of its newest entry, and a SHA-256 of everything before
// it.
const (
	backupHead = "windrow state 2\n"
	backupTail = 8 + 8 + sha256.Size
)

// ErrBackup reports a file that is not a backup, or a damaged one.
var ErrBackup = errors.New("not a complete backup of this version")

// Backup writes a backup that contains everything that was acknowledged before
// the call, except blobs. The file is valid only if Backup returns no error.
func (n *Node) Backup(ctx context.Context, w io.Writer) error {
	index, err := n.ReadIndex(ctx)
	if err != nil {
		return err
	}
	if err := n.state.Checkpoint(ctx); err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	sum := sha256.New()
	buf := bufio.NewWriterSize(io.MultiWriter(w, sum), 1<<20)
	if _, err := buf.WriteString(backupHead); err != nil {
		return err
	}
	at, term, err := n.state.WriteSnapshot(ctx, buf)
	if err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if at < index {
		return fmt.Errorf("backup contains entries up to %d instead of %d", at, index)
	}
	tail := binary.BigEndian.AppendUint64(nil, at)
	tail = binary.BigEndian.AppendUint64(tail, term)
	if _, err := buf.Write(tail); err != nil {
		return err
	}
	if err := buf.Flush(); err != nil {
		return err
	}
	_, err = w.Write(sum.Sum(nil))
	return err
}

// Restore replaces the state of the whole cluster by a backup. Only the leader
// can do this; other nodes return ErrNotLeader. Afterwards the leadership is
// published again, because nothing that was known about the old state is still
// true. Indexes may be lower than before, so reads that wait for an old index
// may wait long. edit can be nil, or write a changed copy of the backup's snapshot.
func (n *Node) Restore(ctx context.Context, r io.Reader, edit func(to io.Writer, snapshot io.Reader) error) error {
	if l, _ := n.Leadership(); !l.Self {
		return ErrNotLeader
	}
	f, err := os.CreateTemp(n.cfg.Folder.Path("raft", "snapshots"), "restore-*.data")
	if err != nil {
		return fmt.Errorf("store backup: %w", err)
	}
	defer func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) }()
	meta, err := readBackup(r, f)
	if err != nil {
		return err
	}
	snapshot := io.NewSectionReader(f, int64(len(backupHead)), meta.Size)
	if edit != nil {
		if snapshot, err = appendEdited(f, snapshot, edit); err != nil {
			return fmt.Errorf("prepare backup: %w", err)
		}
		meta.Size = snapshot.Size()
	}
	if err := n.raft.Restore(meta, bufio.NewReaderSize(snapshot, 1<<20), restoreLimit(ctx)); err != nil {
		return fmt.Errorf("restore backup: %w", err)
	}
	n.log.Info("restored a backup", "index", meta.Index)
	for _, leads := range []bool{false, true} { // if this node no longer leads, lead notices
		select {
		case n.notify <- leads:
		case <-n.ctx.Done():
			return ErrClosed
		}
	}
	return nil
}

// appendEdited appends a changed copy of a snapshot to a file, and returns it.
func appendEdited(f *os.File, snapshot io.Reader, edit func(io.Writer, io.Reader) error) (*io.SectionReader, error) {
	start, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	if err := edit(f, snapshot); err != nil {
		return nil, err
	}
	end, err := f.Seek(0, io.SeekCurrent)
	return io.NewSectionReader(f, start, end-start), err
}

// restoreLimit returns the time in which Raft must start the restore.
func restoreLimit(ctx context.Context) time.Duration {
	if d, ok := ctx.Deadline(); ok {
		return max(time.Until(d), time.Millisecond)
	}
	return changeLimit
}

// readBackup copies a backup to f and verifies all of it.
func readBackup(r io.Reader, f io.ReadWriteSeeker) (*raft.SnapshotMeta, error) {
	size, err := io.Copy(f, r)
	if err != nil {
		return nil, fmt.Errorf("receive backup: %w", err)
	}
	body := size - backupTail
	if body < int64(len(backupHead)) {
		return nil, ErrBackup
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	sum := sha256.New()
	in := io.TeeReader(bufio.NewReaderSize(f, 1<<20), sum)
	head := make([]byte, len(backupHead))
	if _, err := io.ReadFull(in, head); err != nil || string(head) != backupHead {
		return nil, errors.Join(ErrBackup, err)
	}
	if _, err := io.CopyN(io.Discard, in, body-int64(len(head))); err != nil {
		return nil, err
	}
	return readTail(in, sum, body-int64(len(head)))
}

func readTail(in io.Reader, sum hash.Hash, size int64) (*raft.SnapshotMeta, error) {
	var place [16]byte
	if _, err := io.ReadFull(in, place[:]); err != nil {
		return nil, err
	}
	want := sum.Sum(nil)
	got := make([]byte, sha256.Size)
	if _, err := io.ReadFull(in, got); err != nil {
		return nil, err
	}
	if string(got) != string(want) {
		return nil, fmt.Errorf("%w: checksum", ErrBackup)
	}
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, Size: size,
		Index: binary.BigEndian.Uint64(place[:8]), Term: binary.BigEndian.Uint64(place[8:]),
	}, nil
}
