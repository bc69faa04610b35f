package hostcalls

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// maxDigest is the length of a blob's digest.
const maxDigest = len("sha256:") + 64

// Reserve implements capability.Storage. It does not ask whether the attempt still has its task: the bytes take space anyway.
func (c clusterCalls) Reserve(ctx context.Context, request []byte) error {
	var r worker.Reservation
	if json.Unmarshal(request, &r) != nil || len(r.Digest) > maxDigest {
		return errors.New("the reservation is not valid")
	}
	if !peer.ScopeFrom(ctx).Allows(r.Namespace) {
		return errors.New("the certificate of this worker does not allow the namespace")
	}
	return c.submitter.UploadQuota.Reserve(r.Namespace, r.Digest, r.Size)
}
