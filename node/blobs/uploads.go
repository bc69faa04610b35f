package blobs

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
)

const (
	// callUploaded asks another server whether a namespace has recently uploaded a blob. The reply is a JSON boolean.
	callUploaded = "blob.uploaded"
	askWithin    = 5 * time.Second
)

type uploadedRequest struct{ Namespace, Digest string }

// Uploads lets servers ask each other about recent uploads. An upload is acknowledged once a majority has it, so the call
// that names it can reach a server that has not heard of it.
type Uploads struct {
	Net    *peer.Net
	Others func() []string // addresses of the other servers
}

// Serve answers the other servers with what has returns.
func (u Uploads) Serve(has func(namespace, digest string) bool) {
	u.Net.HandleCall(callUploaded, func(_ context.Context, body []byte) ([]byte, error) {
		var q uploadedRequest
		if err := json.Unmarshal(body, &q); err != nil {
			return nil, err
		}
		return json.Marshal(has(q.Namespace, q.Digest))
	})
}

// Elsewhere reports whether another server knows that a namespace has uploaded a blob.
func (u Uploads) Elsewhere(ctx context.Context, namespace, digest string) bool {
	body, _ := json.Marshal(uploadedRequest{namespace, digest}) // strings always encode
	return slices.ContainsFunc(u.Others(), func(addr string) bool {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		defer cancel()
		reply, err := u.Net.Call(ctx, addr, callUploaded, body)
		return err == nil && string(reply) == "true"
	})
}
