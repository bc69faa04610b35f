package hostcalls

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/aws"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Presign implements capability.Settings. If the task has no connection for the URL, the answer says so,
// because the task can have a key of its own.
func (c clusterCalls) Presign(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	var ask aws.Presigning
	if err := json.Unmarshal(request, &ask); err != nil {
		return nil, fmt.Errorf("PRESIGN accepts {method, url, headers, expires}: %w", err)
	}
	u, err := url.Parse(ask.URL)
	if err != nil {
		return nil, fmt.Errorf("%.200q is not a valid URL", ask.URL)
	}
	spec, err := c.user(ctx, task, fence, u.Hostname())
	if err != nil {
		return nil, err
	}
	port, _ := strconv.Atoi(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])) // 0 matches no connection
	found, err := c.secrets.ForStream(spec, u.Hostname(), port)
	if err == nil && found.Type != wire.ConnectionAWS {
		err = fmt.Errorf("connection %s has type %s, not aws", found.Name, found.Type)
	}
	if err != nil {
		return json.Marshal(map[string]string{"no_connection": err.Error()})
	}
	signed, err := c.aws.Presign(ctx, c.targetOf(found), &ask)
	if err != nil {
		return nil, err
	}
	return json.Marshal(map[string]string{"url": signed})
}
