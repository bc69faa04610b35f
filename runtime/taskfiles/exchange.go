// Package taskfiles streams files between a blob store and an attempt.
//
// An attempt reads one stream of changes (package sharedfiles) with SHARED: the files of its run, the layers of earlier
// steps, and last the files of its own call. When its code has succeeded, it writes its own layer with SHARE if the run
// shares files. It then offers each file below /tmp with OFFER, and writes the content of those that the call's outputs select.
// So guests know nothing about patterns, and no file is ever whole in the memory of a node.
//
// Everything from the attempt is untrusted.
package taskfiles

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/internal/sharedfiles"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Store holds the content of files.
type Store interface {
	// Open returns a blob and its size.
	Open(ctx context.Context, digest string) (io.ReadCloser, int64, error)
	// Write stores a blob on this machine. It keeps nothing if the reader fails.
	Write(ctx context.Context, content io.Reader) (digest string, err error)
}

// Account charges the work for an attempt to its namespace.
type Account interface {
	// Compute calls work when it is the namespace's turn. If ctx ends before that, it returns its error.
	Compute(ctx context.Context, work func()) error
	// Reserve counts bytes that are about to be stored. It returns the attempt's failure if the namespace has no room for them.
	Reserve(ctx context.Context, size int64) *queue.Error
}

// Config describes the files of one attempt.
type Config struct {
	Store   Store
	Account Account
	Shared  *queue.SharedFiles // nil unless the run shares files
	Inputs  []queue.File
	Outputs []string // names and patterns
	// Modified is the time of all input files, in nanoseconds since 1970. It must be the same in each attempt of a task.
	Modified int64
	// MaxBytes limits the total size of the outputs.
	MaxBytes int64
	// Secrets returns the secrets that no file may contain.
	Secrets func() *redact.Exact
}

// Exchange answers the host calls with which one attempt reads and writes files. It is safe for concurrent use.
type Exchange struct {
	cfg Config
	// unreadable is set if the store could not deliver a file. That is not the task's failure, whatever its guest reports.
	unreadable atomic.Pointer[queue.Error]
	// restarted is set from a call of Restart until the guest starts to read again.
	restarted atomic.Bool

	mu     sync.Mutex
	closed bool
	source *source
	received
}

// received holds what the attempt has written so far.
type received struct {
	layer     *sink
	layerRoom int64 // bytes that are reserved for it
	output    *sink // receives the content of the last entry of files, until that is complete
	offered   bool  // the layer has ended
	files     []queue.File
	bytes     int64        // of files
	failure   *queue.Error // the first reason why the attempt cannot succeed
}

// pieceSize is the limit for an answer to SHARED, in bytes.
const pieceSize = 1 << 20

// New returns the exchange for an attempt. The caller must close it.
func New(cfg Config) *Exchange { return &Exchange{cfg: cfg, source: newSource(&cfg)} }

// Handles reports whether Handle performs an operation.
func Handles(op int32) bool { return op == abi.OpShared || op == abi.OpShare || op == abi.OpOffer }

// Restart announces that the host runs the attempt again from its beginning. It does not block.
func (x *Exchange) Restart() { x.restarted.Store(true) }

// Handle performs a host call. ctx ends with the attempt. x is nil if the attempt has no files.
// Problems with outputs are left to Finish, so that they have the same error in all languages, and no guest can ignore them.
func (x *Exchange) Handle(ctx context.Context, op int32, arg []byte) (code int64, data []byte) {
	if x == nil {
		return abi.CodeRefused, []byte("this task has no files: set files or outputs in its call, or share_files in its workflow")
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case x.closed:
		return abi.CodeRefused, []byte("the attempt has ended")
	case op == abi.OpShared:
		return x.read(ctx, string(arg) == "0")
	case op == abi.OpOffer:
		return 0, strconv.AppendBool(nil, x.offer(ctx, arg))
	case x.offered || x.cfg.Shared == nil:
		x.writeOutput(ctx, arg)
		return 0, nil
	}
	return x.writeLayer(ctx, arg)
}

// read returns the next piece of the stream. The first call also drops the layer, which a guest needs after a wait
// was refused. It drops outputs only after Restart, because their blobs stay on the disk.
func (x *Exchange) read(ctx context.Context, first bool) (code int64, data []byte) {
	if first {
		if !x.restarted.Swap(false) && x.offered {
			x.fail(queue.ErrInvalidOutput, "the task reads its files again after it has begun to send them")
			return abi.CodeMoment, []byte(x.failure.Message)
		}
		x.reset()
	}
	data, err := x.source.next(ctx, pieceSize)
	if ctx.Err() != nil {
		return abi.CodeRefused, []byte("the attempt has ended")
	}
	if err != nil {
		loss := storageLoss("the worker cannot read the files of the task", err)
		x.unreadable.Store(loss)
		return abi.CodeRefused, []byte(loss.Message)
	}
	return 0, data
}

// storageLoss returns the error for a failure that is not the task's own, so that another worker can repeat the attempt.
func storageLoss(what string, err error) *queue.Error {
	return &queue.Error{Type: queue.ErrWorkerLost, Loss: queue.LossStorage, Message: what + ": " + err.Error()}
}

func (x *Exchange) reset() {
	x.source.rewind()
	x.layer.abort()
	x.output.abort()
	x.received = received{}
}

func (x *Exchange) fail(errorType, format string, args ...any) {
	if x.failure == nil {
		x.failure = &queue.Error{Type: errorType, Message: fmt.Sprintf(format, args...)}
	}
}

// reserve reports whether the attempt can store more bytes.
func (x *Exchange) reserve(ctx context.Context, size int64) bool {
	if x.failure == nil {
		x.failure = x.cfg.Account.Reserve(ctx, size)
	}
	return x.failure == nil
}

func (x *Exchange) writeLayer(ctx context.Context, piece []byte) (code int64, data []byte) {
	if x.layer == nil {
		x.layer = newSink(ctx, &x.cfg)
	}
	if x.layer.size+int64(len(piece)) > sharedfiles.MaxLayer {
		x.fail(queue.ErrOutputTooLarge, "the files that this attempt has written are larger than %d MiB, the limit of share_files: "+
			"delete those that later steps do not need, or pass them on with outputs and files instead", sharedfiles.MaxLayer>>20)
		return abi.CodeSize, []byte(x.failure.Message)
	}
	if size := x.layer.size + int64(len(piece)); size > x.layerRoom {
		more := max(int64(len(piece)), x.layerRoom/4) // its size is not known, and each reservation asks a server
		if !x.reserve(ctx, more) {
			return 0, nil
		}
		x.layerRoom += more
	}
	x.layer.write(ctx, piece)
	return 0, nil
}

// offer reports whether the attempt must send the content of a file, or offer the entries of a folder.
func (x *Exchange) offer(ctx context.Context, arg []byte) bool {
	x.offered = true
	var file sharedfiles.Change
	var selected bool
	if err := x.cfg.Account.Compute(ctx, func() { file, selected = x.choose(arg) }); err != nil {
		x.fail(queue.ErrInvalidOutput, "the task has ended in the middle of an output")
	}
	if !selected || file.Folder {
		return selected
	}
	name := strings.TrimPrefix(file.Path, queue.FileFolder)
	x.admit(name, file.Size)
	if !x.reserve(ctx, file.Size) {
		return false
	}
	x.files = append(x.files, queue.File{Name: name, Size: file.Size})
	x.bytes += file.Size
	x.output = newSink(ctx, &x.cfg)
	x.writeOutput(ctx, nil) // an empty file is already complete
	return true
}

// choose decodes the argument of OFFER, and reports whether the outputs select it.
func (x *Exchange) choose(arg []byte) (file sharedfiles.Change, selected bool) {
	if json.Unmarshal(arg, &file) != nil || file.Size < 0 || x.output != nil {
		x.fail(queue.ErrInvalidOutput, "OFFER needs a path and a size, and the previous file must be complete")
	}
	isTooLong := func(part string) bool { return utf8.RuneCountInString(part) > queue.MaxFileName }
	if len(file.Path) > sharedfiles.MaxPath || slices.ContainsFunc(strings.Split(file.Path, "/"), isTooLong) { // matching it would be slow
		x.checkNameLength(file.Path)
	}
	name, inFolder := strings.CutPrefix(file.Path, queue.FileFolder)
	switch {
	case x.failure != nil || !inFolder:
		return file, false
	case file.Folder:
		return file, x.enters(name)
	}
	return file, slices.ContainsFunc(x.cfg.Outputs, func(output string) bool { return queue.OutputMatches(output, name) })
}

// enters reports whether the outputs can select anything in a folder.
func (x *Exchange) enters(folder string) bool {
	reaches := func(output string) bool { return queue.OutputReaches(output, folder) }
	if !slices.ContainsFunc(x.cfg.Outputs, reaches) {
		return false
	}
	x.checkNameLength(folder)
	return x.failure == nil
}

func (x *Exchange) checkNameLength(name string) {
	if len(name) > queue.MaxFileName {
		x.fail(queue.ErrInvalidOutput, "the name of the output %.60q… is longer than %d bytes: use shorter names, and no symbolic links that form a cycle",
			name, queue.MaxFileName)
	}
}

// admit fails the attempt if it cannot have another output.
func (x *Exchange) admit(name string, size int64) {
	x.checkNameLength(name)
	switch err := queue.CheckFileName(name); {
	case err != nil:
		x.fail(queue.ErrInvalidOutput, "cannot keep an output: %v", err)
	case strings.Contains(name, "\uFFFD"): // JSON has replaced the invalid bytes
		x.fail(queue.ErrInvalidOutput, "cannot keep the output %q: its name is not valid UTF-8", name)
	case x.cfg.Secrets().Contains([]byte(name)):
		x.fail(queue.ErrInvalidOutput, "the name of an output %v", errSecret)
	case slices.ContainsFunc(x.files, func(f queue.File) bool { return f.Name == name }):
		x.fail(queue.ErrInvalidOutput, "the task has offered the file %q twice", name)
	case len(x.files) == queue.MaxFiles:
		x.fail(queue.ErrOutputTooLarge, "outputs selects more than %d files: select fewer, or pack them into an archive", queue.MaxFiles)
	case size > x.cfg.MaxBytes-x.bytes:
		x.fail(queue.ErrOutputTooLarge, "with %q, the outputs are larger than %d bytes: keep fewer files, or raise --max-files", name, x.cfg.MaxBytes)
	}
}

func (x *Exchange) writeOutput(ctx context.Context, piece []byte) {
	if x.output == nil || x.output.size+int64(len(piece)) > x.files[len(x.files)-1].Size {
		x.fail(queue.ErrInvalidOutput, "the task has sent more bytes than it has offered")
		return
	}
	x.output.write(ctx, piece)
	if file := &x.files[len(x.files)-1]; x.output.size == file.Size {
		file.Digest = x.commit(x.output)
		x.output = nil
	}
}

// commit completes a blob and returns its digest, or fails the attempt.
func (x *Exchange) commit(s *sink) string {
	digest, err := s.commit()
	if errors.Is(err, errSecret) {
		x.fail(queue.ErrInvalidOutput, "a file that the task has left %v", err)
	} else if err != nil {
		x.failure = cmp.Or(x.failure, storageLoss("the worker cannot store a file", err))
	}
	return digest
}

// Finish adds the layer and the outputs to a successful outcome, or turns it into a failure. The blobs are only on this machine.
func (x *Exchange) Finish(ctx context.Context, o *queue.Outcome) {
	if loss := x.unreadable.Load(); loss != nil {
		o.Fail(loss)
	}
	if !o.OK {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	layer := x.finishLayer(ctx)
	switch {
	case o.Defer == nil:
		x.checkOutputs()
		o.Artifacts.Files = slices.SortedFunc(slices.Values(x.files), func(a, b queue.File) int { return strings.Compare(a.Name, b.Name) })
	case o.Defer.Replace && len(x.cfg.Outputs) > 0:
		x.fail(queue.ErrInvalidOutput, "a task with outputs cannot replace itself: let it wait for the other task instead")
	}
	if x.failure != nil {
		o.Fail(x.failure)
		return
	}
	o.Layer = layer
}

func (x *Exchange) finishLayer(ctx context.Context) (digest string) {
	if x.layer == nil || x.layer.size == 0 || x.failure != nil {
		return ""
	}
	digest = x.commit(x.layer)
	if x.failure != nil {
		return ""
	}
	layer, _, err := x.cfg.Store.Open(ctx, digest)
	if err == nil {
		ended := x.cfg.Account.Compute(ctx, func() { err = sharedfiles.Check(layer) })
		err = errors.Join(err, ended, layer.Close())
	}
	if err != nil {
		x.fail(queue.ErrInvalidOutput, "%v", err)
	}
	return digest
}

// checkOutputs fails the attempt if an output is incomplete or missing.
func (x *Exchange) checkOutputs() {
	if x.output != nil {
		x.fail(queue.ErrInvalidOutput, "the task has ended in the middle of an output")
	}
	for _, output := range x.cfg.Outputs {
		matches := func(f queue.File) bool { return queue.OutputMatches(output, f.Name) }
		if !queue.IsPattern(output) && !slices.ContainsFunc(x.files, matches) {
			x.fail(queue.ErrInvalidOutput, "the task has not written %s%s, which outputs names: correct the name, or use a pattern if the file is optional",
				queue.FileFolder, output)
		}
	}
}

// Close releases open blobs. It waits for a host call that is still running. x can be nil.
func (x *Exchange) Close() {
	if x == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.closed = true
	x.reset()
}
