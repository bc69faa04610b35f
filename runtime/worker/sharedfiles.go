package worker

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/internal/sharedfiles"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// sharedFiles answers the host calls with which an attempt reads and changes the files of its run.
type sharedFiles struct {
	layers []string // digests

	mu      sync.Mutex
	next    int      // index of the next layer to fetch
	unread  []byte   // of the last layer
	changes [][]byte // pieces of the attempt's own layer
	size    int      // of these, in bytes
}

const (
	// pieceSize is the limit for an answer to SHARED, in bytes.
	pieceSize = 1 << 20
	// fetchTries is the number of tries to fetch a layer. With their pauses, they last for about 20 s.
	fetchTries = 9
)

// handle performs SHARED or SHARE. f is nil if the attempt shares no files.
func (f *sharedFiles) handle(ctx context.Context, blobs Blobs, op int32, arg []byte) (code int64, data []byte) {
	if f == nil {
		return abi.CodeRefused, []byte("this task shares no files: set share_files in its workflow")
	}
	if op == abi.OpShare {
		return f.write(arg)
	}
	return f.read(ctx, blobs, string(arg) == "0")
}

// read returns the next piece of the layers. The first call also drops changes, because the host may run an attempt again.
func (f *sharedFiles) read(ctx context.Context, blobs Blobs, first bool) (code int64, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if first {
		f.next = 0
		f.unread = nil
		f.changes = nil
		f.size = 0
	}
	for len(data) < pieceSize && (len(f.unread) > 0 || f.next < len(f.layers)) {
		if len(f.unread) == 0 {
			var err error
			if f.unread, err = fetch(ctx, blobs, f.layers[f.next]); err != nil {
				return abi.CodeRefused, fmt.Appendf(nil, "cannot fetch the files of the run: %v", err)
			}
			f.next++
		}
		n := min(len(f.unread), pieceSize-len(data))
		data, f.unread = append(data, f.unread[:n]...), f.unread[n:]
	}
	if len(f.unread) == 0 {
		f.unread = nil // it would keep the layer in memory
	}
	return 0, data
}

func fetch(ctx context.Context, blobs Blobs, digest string) ([]byte, error) {
	for try := 1; ; try++ {
		layer, err := blobs.Get(ctx, digest)
		if err == nil || try == fetchTries || ctx.Err() != nil {
			return layer, err
		}
		pause(ctx, min(firstOffer<<(try-1), lastOffer))
	}
}

func (f *sharedFiles) write(piece []byte) (code int64, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.size += len(piece)
	if f.size > sharedfiles.MaxLayer {
		return abi.CodeSize, fmt.Appendf(nil, "the files that this attempt has written are larger than %d MiB: "+
			"delete those that later steps do not need, and store large data in S3", sharedfiles.MaxLayer>>20)
	}
	f.changes = append(f.changes, bytes.Clone(piece))
	return 0, nil
}

// takeLayer returns the changes of an attempt that has succeeded, or the reason why they cannot be stored.
func (f *sharedFiles) takeLayer(secrets *redact.Exact) ([]byte, *queue.Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	layer := bytes.Join(f.changes, nil)
	f.changes = nil
	if f.size > sharedfiles.MaxLayer { // the guest has ignored the error
		return nil, &queue.Error{Type: queue.ErrOutputTooLarge, Message: "the files that this attempt has written are too large"}
	}
	if secrets.Contains(layer) {
		return nil, &queue.Error{Type: queue.ErrInvalidOutput, Message: containsSecret("a file that the task has left")}
	}
	if err := sharedfiles.Check(bytes.NewReader(layer)); err != nil {
		return nil, &queue.Error{Type: queue.ErrInvalidOutput, Message: err.Error()}
	}
	return layer, nil
}
