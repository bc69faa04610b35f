package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// Values stores values that are too large to be stored inline.
type Values interface {
	// OpenValue opens a blob. If this node does not have it, it comes from
	// another server. The reader remains usable after ctx has ended.
	OpenValue(ctx context.Context, digest string) (r io.ReadCloser, size int64, err error)
	// KeepValue stores a value on this node for long enough for a worker to
	// fetch it.
	KeepValue(ctx context.Context, r io.Reader) (digest string, err error)
	// HasValue reports whether this node has a value. If so, the value is kept
	// for the same time from now on.
	HasValue(digest string) bool
}

const (
	// valuePatience is the time limit for fetching a large value from another
	// server, because the assignment of tasks waits for it.
	valuePatience = 10 * time.Second
	// maxValue is the default limit in bytes for an assembled value. No task
	// can receive a larger one.
	maxValue = 64 << 20
)

// assembler builds payloads and results from records that never change. It opens and writes blobs,
// so it must not run inside of atOneIndex.
type assembler struct{ reader }

// assemble is readInSteps for an assembler.
func (r *Replica) assemble(read func(assembler) error) error {
	return r.readInSteps(func(r reader) error { return read(assembler{r}) })
}

// value is a JSON text, or the digest of one.
type value struct {
	json []byte
	blob string
}

func inline(text string) value { return value{json: []byte(text)} }

// pieces returns the parts of a text one after another. ok is false at the end.
type pieces func() (v value, ok bool, err error)

func these(list ...value) pieces {
	return func() (value, bool, error) {
		if len(list) == 0 {
			return value{}, false, nil
		}
		v := list[0]
		list = list[1:]
		return v, true, nil
	}
}

// each returns the pieces of n elements, one element after another.
func each(n int, of func(i int) ([]value, error)) pieces {
	var list []value
	i := 0
	return func() (v value, ok bool, err error) {
		for len(list) == 0 {
			if i == n {
				return v, false, nil
			}
			if list, err = of(i); err != nil {
				return v, false, err
			}
			i++
		}
		v, list = list[0], list[1:]
		return v, true, nil
	}
}

// concatReader reads a sequence of pieces. Only one piece is in memory at a
// time, and only a part of it if it is a blob. It returns an error before the
// text exceeds its limit.
type concatReader struct {
	r         assembler
	ctx       context.Context
	next      pieces
	remaining int64
	limit     int64
	now       io.Reader
	blob      io.Closer
	err       error
}

// Read implements io.Reader.
func (t *concatReader) Read(p []byte) (int, error) {
	for t.err == nil {
		if t.now != nil {
			n, err := t.now.Read(p)
			if n > 0 {
				return n, nil
			}
			if err == nil {
				continue
			}
			if err = errors.Join(t.close(), ended(err)); err != nil {
				t.err = fmt.Errorf("read a large value: %w", err)
				break
			}
		}
		t.err = t.turn()
	}
	return 0, t.err
}

func ended(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// turn continues with the next piece.
func (t *concatReader) turn() error {
	v, ok, err := t.next()
	if err != nil {
		return err
	}
	if !ok {
		return io.EOF
	}
	size := int64(len(v.json))
	if v.blob != "" {
		f, n, err := t.r.opt.Values.OpenValue(t.ctx, v.blob)
		if err != nil {
			return fmt.Errorf("open a large value: %w", err)
		}
		t.now, t.blob, size = f, f, n
	} else {
		t.now = bytes.NewReader(v.json)
	}
	t.remaining -= size
	if t.remaining < 0 {
		return tooLarge(t.limit)
	}
	return nil
}

func (t *concatReader) close() error {
	b := t.blob
	t.now, t.blob = nil, nil
	if b == nil {
		return nil
	}
	return b.Close()
}

// tooLarge returns the error for a text that exceeds this limit in bytes.
func tooLarge(limit int64) error {
	return &queue.PermanentError{Err: &queue.Error{Type: queue.ErrInputTooLarge,
		Message: fmt.Sprintf("the values are larger than %d MiB in total: return references to large data", limit>>20)}}
}

func (r assembler) maxValue() int64 {
	if r.opt.MaxValue > 0 {
		return r.opt.MaxValue
	}
	return maxValue
}

// put assembles a value from pieces. If it has more than above bytes, it is
// stored as a blob. With -1 it always is.
func (r assembler) put(above int, next pieces) (value, error) {
	ctx, cancel := context.WithTimeout(context.Background(), valuePatience)
	defer cancel()
	limit := r.maxValue()
	t := &concatReader{r: r, ctx: ctx, next: next, remaining: limit, limit: limit}
	defer func() { _ = t.close() }() // everything that was needed has been read
	head, err := io.ReadAll(io.LimitReader(t, int64(above)+1))
	if err != nil || len(head) <= above {
		return value{json: head}, err
	}
	digest, err := r.opt.Values.KeepValue(context.Background(), io.MultiReader(bytes.NewReader(head), t))
	if err != nil {
		if t.err != nil && !errors.Is(t.err, io.EOF) {
			err = t.err
		}
		return value{}, fmt.Errorf("store a large value: %w", err)
	}
	return value{blob: digest}, nil
}

// load reads a large value into memory. The caller must call free when it no
// longer needs the value.
func (r assembler) load(digest string) (b []byte, free func(), err error) {
	ctx, cancel := context.WithTimeout(context.Background(), valuePatience)
	defer cancel()
	f, size, err := r.opt.Values.OpenValue(ctx, digest)
	if err != nil {
		return nil, nil, fmt.Errorf("open a large value: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if size > r.maxValue() {
		return nil, nil, tooLarge(r.maxValue())
	}
	weight := 3 * size // for the text, its decoded JSON and the result
	if !r.loaded.take(weight) {
		return nil, nil, ErrBusy
	}
	b = make([]byte, size)
	if _, err = io.ReadFull(f, b); err != nil {
		r.loaded.give(weight)
		return nil, nil, fmt.Errorf("read a large value: %w", err)
	}
	return b, func() { r.loaded.give(weight) }, nil
}

// sizeOf returns the size of a value in bytes.
func (r assembler) sizeOf(v value) (int64, error) {
	if v.blob == "" {
		return int64(len(v.json)), nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), valuePatience)
	defer cancel()
	f, size, err := r.opt.Values.OpenValue(ctx, v.blob)
	if err != nil {
		return 0, fmt.Errorf("open a large value: %w", err)
	}
	return size, f.Close()
}

// ErrBusy reports that too many large values are in memory. The caller should
// retry after a moment.
var ErrBusy = errors.New("too many large values are in memory")

// maxLoaded is the limit in bytes for large values that a node holds in memory
// to assemble arguments.
const maxLoaded = 256 << 20

// budget counts the bytes in memory. Callers never wait for it, because they
// may already hold a part of it.
type budget struct {
	mu   sync.Mutex
	used int64
}

func (b *budget) take(n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.used+n > maxLoaded {
		return false
	}
	b.used += n
	return true
}

func (b *budget) give(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
}
