package worker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/internal/turns"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// account charges what the worker does for a job to its namespace. It implements taskfiles.Account and Blobs.
// Each blob of an attempt passes it before it is written, because it takes space whatever becomes of the attempt.
type account struct {
	cfg   *Config
	turns *turns.Table
	job   *job
}

func (w *Worker) accountOf(j *job) account { return account{&w.cfg, w.turns, j} }

// Compute calls work whose cost a guest can choose. Such work runs at the node's priority, while its attempt counts as waiting.
// So a namespace gets only half of the cores for it, however many attempts it has.
func (a account) Compute(ctx context.Context, work func()) error {
	return a.turns.Do(ctx, a.job.namespace, work)
}

// Reservation is the argument of OpReserve, as JSON.
type Reservation struct {
	Namespace string `json:"namespace"`
	Size      int64  `json:"size"`             // in bytes
	Digest    string `json:"digest,omitempty"` // if it is known yet
}

// reserveWithin limits the wait for the answer to OpReserve.
const reserveWithin = 5 * time.Second

// Reserve implements taskfiles.Account.
func (a account) Reserve(ctx context.Context, size int64) *queue.Error {
	return a.reserve(ctx, size, "")
}

// reserve asks a server for room. If none answers, the job goes on without asking: an outage must not cost a result,
// and no further attempts are assigned while it lasts.
func (a account) reserve(ctx context.Context, size int64, digest string) *queue.Error {
	j := a.job
	if a.cfg.HostCalls == nil || j.unmetered.Load() {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, reserveWithin)
	defer cancel()
	request, _ := json.Marshal(Reservation{Namespace: j.namespace, Size: size, Digest: digest}) // it has only strings and numbers
	code, message := a.cfg.HostCalls.HandleHostCall(limited, &HostCall{ID: j.id, Fence: j.fence, Op: OpReserve, Data: request, Namespace: j.namespace})
	if code == abi.CodeSize {
		return &queue.Error{Type: wire.CodeQuota, Message: string(message), Retry: new(false)}
	}
	j.unmetered.Store(limited.Err() != nil && ctx.Err() == nil)
	return nil
}

// Get implements Blobs.
func (a account) Get(ctx context.Context, digest string) ([]byte, error) {
	return a.cfg.Blobs.Get(ctx, digest)
}

// Put implements Blobs. See quotaFailure for its error.
func (a account) Put(ctx context.Context, value []byte) (string, error) {
	if refused := a.reserve(ctx, int64(len(value)), fmt.Sprintf("sha256:%x", sha256.Sum256(value))); refused != nil {
		return "", &queue.PermanentError{Err: refused}
	}
	return a.cfg.Blobs.Put(ctx, value)
}

// quotaFailure returns the failure of an attempt if an error of Put says that its namespace has no room, or else nil.
func quotaFailure(err error) *queue.Error {
	if refused, ok := errors.AsType[*queue.PermanentError](err); ok {
		return refused.Err
	}
	return nil
}
