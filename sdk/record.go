package windrow

import (
	"context"
	"io"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Stack shows where a function waits.
type Stack = wire.Stack

// Record has all that a sandbox needs to repeat an attempt.
type Record = wire.Record

// TaskStack returns the lines and the variables of a waiting function.
func (c *Client) TaskStack(ctx context.Context, id string) (*Stack, error) {
	return exchange[Stack](ctx, c, http.MethodGet, "/tasks/"+escape(id)+"/stack", nil)
}

// TaskRecord returns the record of a task's last failed attempt.
func (c *Client) TaskRecord(ctx context.Context, id string) (*Record, error) {
	return exchange[Record](ctx, c, http.MethodGet, "/tasks/"+escape(id)+"/record", nil)
}

// TaskRecordCode returns a decrypted piece of the code that TaskRecord names.
func (c *Client) TaskRecordCode(ctx context.Context, id, digest string) ([]byte, error) {
	a, err := c.send(ctx, &request{method: http.MethodGet, path: "/tasks/" + escape(id) + "/record/" + digest, accept: wire.TypeBinary, stream: true})
	if err != nil {
		return nil, err
	}
	defer a.stream.Close()
	return io.ReadAll(a.stream)
}
