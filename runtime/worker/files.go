package worker

import (
	"context"
	"encoding/json"
	"io"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/taskfiles"
)

// Files stores the files of attempts, as streams.
type Files interface {
	taskfiles.Store
	// Ensure returns when a majority of servers has a blob that Write has stored.
	Ensure(ctx context.Context, digest string) error
}

// fetchTries is the number of tries to fetch a file outside of gaps. With their pauses, they last for about 30 s.
const fetchTries = 10

// patientFiles retries fetches, so that a restart of the servers fails no task.
type patientFiles struct {
	Files
	gaps *gaps
}

// Open implements taskfiles.Store.
func (f patientFiles) Open(ctx context.Context, digest string) (blob io.ReadCloser, size int64, err error) {
	for try := 1; ; try++ {
		f.gaps.outlast(ctx, func() bool {
			blob, size, err = f.Files.Open(ctx, digest)
			return err == nil
		})
		if err == nil || try == fetchTries || ctx.Err() != nil {
			return blob, size, err
		}
		pause(ctx, min(firstOffer<<(try-1), lastOffer))
	}
}

// prepareFiles lets a job read and write files. It fetches those of the call now, so that the transfer takes neither a
// sandbox nor a part of the timeout.
func (w *Worker) prepareFiles(ctx context.Context, j *job, p *queue.Payload) *fault {
	if p.Shared == nil && !p.UsesFiles() {
		return nil
	}
	inputs, err := queue.ParseFiles(p.Files)
	var outputs []string
	if err == nil && p.Outputs != nil {
		err = json.Unmarshal(p.Outputs, &outputs)
	}
	if err != nil {
		return &fault{err: &queue.Error{Type: queue.ErrInputDamaged, Message: err.Error()}}
	}
	store := patientFiles{w.cfg.Files, &w.gaps}
	for _, f := range inputs {
		blob, _, err := store.Open(ctx, f.Digest)
		if err != nil {
			return passing("fetch the file %s: %v", f.Name, err)
		}
		_ = blob.Close() // nothing was read
	}
	j.files = taskfiles.New(taskfiles.Config{
		Store: store, Account: w.accountOf(j), Shared: p.Shared, Inputs: inputs, Outputs: outputs,
		Modified: j.id.UnixNano(), MaxBytes: w.cfg.MaxFiles, Secrets: j.secrets.Load,
	})
	return nil
}

// storeFiles replicates the layer and the outputs of a job. It returns false if ctx has ended.
func (w *Worker) storeFiles(ctx context.Context, j *job) bool {
	if j.files == nil {
		return true
	}
	o := j.outcome
	j.files.Finish(ctx, o)
	for _, f := range o.Artifacts.Files {
		if !w.replicate(ctx, j, f.Digest) {
			return false
		}
		j.blobs = append(j.blobs, f.Digest)
	}
	if o.Layer != "" {
		return w.replicate(ctx, j, o.Layer)
	}
	return ctx.Err() == nil
}

func (w *Worker) replicate(ctx context.Context, j *job, digest string) bool {
	return w.retryStore(ctx, j, func() error { return w.cfg.Files.Ensure(ctx, digest) })
}

// storeStdout stores a long stdout as a blob. It returns false if ctx has ended.
func (w *Worker) storeStdout(ctx context.Context, j *job) (ok bool) {
	a := &j.outcome.Artifacts
	if len(a.StdoutData) <= queue.MaxInlineStdout {
		return true
	}
	a.StdoutBlob, ok = w.putWithRetries(ctx, j, a.StdoutData)
	if a.StdoutBlob == "" {
		a.DropStdout()
		return ok
	}
	a.StdoutData = nil
	j.blobs = append(j.blobs, a.StdoutBlob)
	return ok
}
