package store

import (
	"cmp"
	"errors"
	"log/slog"
	"time"
)

// Options configures a Store. Only Dir is required.
type Options struct {
	// Dir is the store's directory. It is created if necessary. Nothing else
	// may use it.
	Dir string
	// Window is the longest time before a checkpoint of an applied entry
	// starts. The default is 100 ms.
	Window time.Duration
	// MaxBytes is the size of keys and values at which a checkpoint starts
	// before the end of its window. The default is 3 MB. Applied blocks while
	// the generation being written and the open one together have more than
	// twice this size.
	MaxBytes int
	// WriteChanges writes a part of the machine's changed records to the sink.
	// It reports whether this was the last part: then the sink has the whole
	// state. Log entries may be applied between two parts, but not during one. A
	// timer or Checkpoint may call it from another goroutine than the applying one.
	WriteChanges func() (last bool)
	// Dirty estimates the bytes that WriteChanges still has to write. They count
	// towards MaxBytes. It is called after each entry. It may be nil.
	Dirty func() int
	// Failed is called once after an error that prevents all further
	// checkpoints. The node must then stop. It must not block.
	Failed func(error)
	// Observe is called after each written checkpoint. It must not block.
	Observe func(Written)
	// MinIndex is the lowest applied index from which the log can continue: its
	// first index − 1. Open refuses a store with a lower index. If the log is
	// opened after the store, as in node, MinIndex is 0, and package
	// cluster checks the store against its snapshot.
	MinIndex uint64
	Logger   *slog.Logger

	// MemTable is the size of Badger's memtable in bytes. The default is 40 MiB
	// and the minimum 8 MiB. A checkpoint's transaction has at most 15 % of
	// this size.
	MemTable int64
	// VerifyLimit is the size in bytes up to which Open verifies all checksums
	// of the database. The default is 2 GiB. A negative value disables this.
	VerifyLimit int64

	// Reserve is the size in bytes of a file that is deleted when the disk is
	// full. The default is 64 MiB. A negative value disables it.
	Reserve int64
	// MinFree is the free disk space in bytes below which Badger may not start
	// a new memtable, because its flushes and compactions need space. The
	// default is 4 × MemTable.
	MinFree int64
	// LowBytes is the free space in bytes below which FreeSpace reports a low
	// disk. LowPercent sets it as a percentage of the disk instead. The limit
	// is at least MinFree. If neither is set, it is 5 % of the disk, between
	// 512 MiB and 5 GiB.
	LowBytes   int64
	LowPercent int

	// Only tests set the following fields. nosync disables syncing, which must
	// make the power-loss test fail. seam is called at steps where tests
	// simulate a crash.
	nosync bool
	plain  int // size of the largest value in one record; piece is the size of a piece
	piece  int
	now    func() time.Time
	seam   func(step string)
}

// Written describes a written checkpoint. Took is the time from its start until
// it was synced, including any wait for disk space.
type Written struct {
	Took    time.Duration
	Version uint64
}

// maxKey is the length of the longest key that Badger accepts.
const maxKey = 65000

func (o *Options) fill() error {
	o.MaxBytes = cmp.Or(o.MaxBytes, 3_000_000)
	o.plain = cmp.Or(o.plain, plainValue)
	o.piece = cmp.Or(o.piece, pieceSize)
	o.MemTable = cmp.Or(o.MemTable, 40<<20)
	o.VerifyLimit = cmp.Or(o.VerifyLimit, 2<<30)
	o.Reserve = cmp.Or(o.Reserve, 64<<20)
	o.MinFree = cmp.Or(o.MinFree, 4*o.MemTable)
	o.Window = cmp.Or(o.Window, 100*time.Millisecond)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	if o.now == nil {
		o.now = time.Now
	}
	if o.Observe == nil {
		o.Observe = func(Written) {}
	}
	if o.seam == nil {
		o.seam = func(string) {}
	}
	var errs []error
	if o.Dir == "" {
		errs = append(errs, errors.New("the directory is required"))
	}
	if o.Window < 0 || o.MaxBytes < 0 || o.MinFree < 0 {
		errs = append(errs, errors.New("sizes and times must not be negative"))
	}
	if o.MemTable < 8<<20 || o.MemTable > 1<<30-1 {
		errs = append(errs, errors.New("a memtable must have 8 MiB to 1 GiB"))
	}
	return errors.Join(errs...)
}

// Limits for the default free space below which a disk is low.
const (
	leastLow = 512 << 20
	maxLow   = 5 << 30
)

// low returns the free space in bytes below which a disk of this size is low.
func (o *Options) low(total int64) int64 {
	switch {
	case o.LowBytes > 0:
		return max(o.LowBytes, o.MinFree)
	case o.LowPercent > 0:
		return max(total/100*int64(o.LowPercent), o.MinFree)
	}
	return min(max(total/20, leastLow), maxLow)
}
