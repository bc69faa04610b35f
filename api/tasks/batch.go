package tasks

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
)

// postBatch submits up to 10,000 calls. It accepts all of them or none.
func (h *Handlers) postBatch(req *endpoint.Request) error {
	body, err := req.Body(h.maxBatch, endpoint.BatchTypes...)
	if err != nil {
		return err
	}
	defer body.Free()
	if err := req.Start("", body.Bytes); err != nil {
		return err
	}
	linked, err := reserveLinks(&body)
	if err != nil {
		return err
	}
	batch, err := h.submitter.Batch(req.Context, req.Namespace, body.Bytes)
	if err != nil {
		return err
	}
	if !linked {
		body.Free()
	}
	ids, err := proposeBatch(req, batch)
	if err != nil {
		return err
	}
	return req.SendRaw(http.StatusAccepted, append(appendIDs([]byte(`{"ids":`), ids), '}'))
}

// proposeBatch creates all tasks of a batch, or none. If the idempotency key is known, the ids are those of the first request.
func proposeBatch(req *endpoint.Request, b *submit.Batch) ([]queue.ID, error) {
	ids := b.IDs()
	reuse, err := req.Flag("reuse_ids")
	if err != nil {
		return nil, err
	}
	if reuse {
		b.ReuseIDs()
	}
	earlier, err := Once(b.Earlier, func() error {
		r, _, err := req.ProposeAll(b.Commands(req.Idempotency))
		if r.Replayed {
			ids = b.InOrder(r.IDs)
		}
		return err
	})
	if earlier != nil {
		req.MarkReplayed(true)
		return earlier, nil
	}
	return ids, err
}

func appendIDs(b []byte, ids []queue.ID) []byte {
	if cap(b)-len(b) < 39*len(ids)+2 {
		b = append(make([]byte, 0, len(b)+39*len(ids)+8), b...)
	}
	b = append(b, '[')
	for i, id := range ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, '"')
		b = append(b, id.String()...)
		b = append(b, '"')
	}
	return append(b, ']')
}
