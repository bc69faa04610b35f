package windrow

import (
	"context"
	"fmt"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// WriteOption sets an option of a request that replaces or deletes an object.
type WriteOption func(*request)

// IfVersion makes a write succeed only if the object still has the version that you read.
// For Put, version 0 means that the object must not exist yet. If the condition does not hold,
// the request fails with the code [wire.CodeConflict]; see [RetryOnConflict].
//
// If a response is lost and the client repeats the request, the conflict can be with your own write.
func IfVersion(version uint32) WriteOption {
	return func(r *request) { r.ifVersion = &version }
}

// conflictTries limits RetryOnConflict. Every conflict means that another writer has succeeded,
// so this many writers can start at once and all finish.
const conflictTries = 50

// RetryOnConflict calls update again, after a short pause, as long as it fails with the code
// [wire.CodeConflict]. It gives up after 50 calls. update must read the object each time:
//
//	err := windrow.RetryOnConflict(ctx, func() error {
//		old, err := client.Routes.Get(ctx)
//		if err != nil {
//			return err
//		}
//		_, err = client.Routes.Put(ctx, change(old.Routes), windrow.IfVersion(old.Version))
//		return err
//	})
func RetryOnConflict(ctx context.Context, update func() error) error {
	for try := 1; ; try++ {
		err := update()
		if !HasCode(err, wire.CodeConflict) || try == conflictTries {
			return err
		}
		if err := sleep(ctx, backoff(0)); err != nil {
			return err
		}
	}
}

// with applies options to r, and returns r.
func (r *request) with(options []WriteOption) *request {
	for _, option := range options {
		option(r)
	}
	return r
}

func setPrecondition(header http.Header, version uint32) {
	if version == 0 {
		header.Set("If-None-Match", "*")
	} else {
		header.Set("If-Match", fmt.Sprintf(`"%d"`, version))
	}
}
