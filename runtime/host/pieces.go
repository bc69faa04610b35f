package host

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
)

// Blobs stores the pieces of saved code under the digests of their content.
type Blobs interface {
	Get(ctx context.Context, digest string) ([]byte, error)
	Put(ctx context.Context, value []byte) (digest string, err error)
}

const (
	// maxPiece is the size of a piece in bytes, before it is sealed. Every cluster accepts blobs of 16 MiB.
	maxPiece = 15 << 20
	// pieceOwner separates pieces from the records that have the same key.
	pieceOwner = "code"
	// CodeAge is the time within which CodeStore.Save has put each blob that it returns. A remembered list can consist of
	// remembered pieces, so each of both gets a half.
	CodeAge = 20 * time.Minute
)

// pieces stores compressed data as a list of blobs. With a key, they are sealed.
type pieces struct {
	blobs Blobs
	key   recordkey.Ring
}

// OpenPiece decrypts a blob of saved code. It leaves those of the runtime unchanged, which are not sealed.
func OpenPiece(key recordkey.Ring, piece []byte) []byte {
	if plain, err := key.Open(piece, pieceOwner); err == nil {
		return plain
	}
	return piece
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

func (p pieces) put(ctx context.Context, write func(io.Writer) error) (list []string, err error) {
	var buffer bytes.Buffer
	flush := func(least int) error {
		if buffer.Len() < least {
			return nil
		}
		piece := buffer.Next(maxPiece)
		if p.key != nil {
			piece = p.key.Seal(piece, pieceOwner)
		} else {
			piece = bytes.Clone(piece)
		}
		digest, err := p.blobs.Put(ctx, piece)
		list = append(list, digest)
		return err
	}
	z, err := zstd.NewWriter(writerFunc(func(block []byte) (int, error) { // it has at most 128 KiB
		buffer.Write(block)
		return len(block), flush(maxPiece)
	}), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err == nil {
		err = write(z)
	}
	if err == nil {
		err = z.Close()
	}
	if err == nil {
		err = flush(1)
	}
	return list, err
}

// get fetches pieces as far as read needs them.
func (p pieces) get(ctx context.Context, list []string, read func(io.Reader) error) error {
	var rest bytes.Reader
	z, err := zstd.NewReader(readerFunc(func(b []byte) (int, error) {
		if rest.Len() > 0 || len(list) == 0 {
			return rest.Read(b)
		}
		piece, err := p.blobs.Get(ctx, list[0])
		if err == nil && p.key != nil {
			piece, err = p.key.Open(piece, pieceOwner)
		}
		if err != nil {
			return 0, err
		}
		list = list[1:]
		rest.Reset(piece)
		return rest.Read(b)
	}), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(32<<20))
	if err != nil {
		return err
	}
	defer z.Close()
	return read(z)
}

// recent remembers results for half of CodeAge, from the start of their work.
type recent[T any] struct {
	mu      sync.Mutex
	results map[recentName]*recentResult[T]
}

type recentName struct {
	key  recordkey.Key
	name string
}

type recentResult[T any] struct {
	began     time.Time
	done      chan struct{}
	value     T
	err       error
	abandoned bool // the caller that did the work has given up, or its namespace has no room
}

// expired asks both clocks, because the monotonic one stops while a machine is suspended.
func (r *recentResult[T]) expired() bool {
	return max(time.Since(r.began), time.Since(r.began.Round(0))) > CodeAge/2
}

// get returns the result of work, which concurrent callers share. It remembers no error.
func (c *recent[T]) get(ctx context.Context, key recordkey.Ring, name string, work func() (T, error)) (none T, _ error) {
	id := recentName{name: name}
	if len(key) > 0 {
		id.key = key[0]
	}
	c.mu.Lock()
	if r := c.results[id]; r != nil && !r.expired() {
		c.mu.Unlock()
		select {
		case <-r.done:
		case <-ctx.Done():
			return none, ctx.Err()
		}
		if r.abandoned {
			return c.get(ctx, key, name, work)
		}
		return r.value, r.err
	}
	if c.results == nil {
		c.results = map[recentName]*recentResult[T]{}
	}
	maps.DeleteFunc(c.results, func(_ recentName, r *recentResult[T]) bool { return r.expired() })
	r := &recentResult[T]{began: time.Now(), done: make(chan struct{})}
	c.results[id] = r
	c.mu.Unlock()
	defer close(r.done)
	r.value, r.err = work()
	if r.err != nil {
		_, refused := errors.AsType[*queue.PermanentError](r.err)
		r.abandoned = ctx.Err() != nil || refused
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.results, id)
	}
	return r.value, r.err
}
