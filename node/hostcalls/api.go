package hostcalls

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
)

// SetAPI lets tasks call the API, which opens after the host calls.
func (l *Local) SetAPI(a *api.TaskAPI) { l.api.Store(a) }

// CallAPI implements capability.API.
func (l *Local) CallAPI(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	line, body, _ := bytes.Cut(request, []byte("\n"))
	method, target, _ := strings.Cut(string(line), " ")
	if !strings.HasPrefix(target, "/v1/") {
		return nil, errors.New("API accepts a line such as GET /v1/tasks/ID, followed by the body")
	}
	spec, err := l.cluster.specOf(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return nil, err
	}
	if err := l.secrets.CheckAPI(spec); err != nil {
		return nil, err
	}
	endpoints := l.api.Load()
	if endpoints == nil {
		return nil, capability.ErrUnavailable
	}
	status, response, err := endpoints.Call(spec.Namespace, method, target, body)
	if status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout {
		err = capability.ErrUnavailable
	}
	return fmt.Appendf(nil, "%d\n%s", status, response), err
}
