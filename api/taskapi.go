package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/keyvalue"
	"github.com/windrow-dev/windrow/api/reference"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// taskEndpoints lists the endpoints that running tasks can call. None of them starts work, because
// the cluster must know which code has started a task.
var taskEndpoints = []string{
	"GET /v1/tasks", "GET /v1/tasks/:id", "DELETE /v1/tasks/:id", "POST /v1/tasks/:id/revoke", "POST /v1/tasks/revoke",
	"GET /v1/runs/:id", "DELETE /v1/runs/:id", "GET /v1/runs/:id/tasks", "GET /v1/workers", "GET /v1/queues", "GET /v1/modules",
	"GET /v1/state", "GET /v1/state/:key", "POST /v1/state",
}

// maxTaskResponse limits the body of a response to a task, in bytes.
const maxTaskResponse = 2<<20 - 64

// TaskAPI answers the requests of running tasks, in the process. It is safe for concurrent use.
type TaskAPI struct{ handle fasthttp.RequestHandler }

// ForTasks returns the part of the API that running tasks can call.
func (s *Server) ForTasks() *TaskAPI {
	service := *s.service
	service.Auth, service.Audit = nil, nil // tasks have no tokens
	app := fiber.New(fiber.Config{Immutable: true, StrictRouting: true, CaseSensitive: true, ErrorHandler: s.fail})
	app.Use(enterAsTask)
	all := s.endpoints()
	for i := range all {
		if e := &all[i]; slices.Contains(taskEndpoints, e.Method+" "+e.Path) {
			app.Add(e.Method, e.Path, service.Serve(e, reference.QueryNames(e)))
		}
	}
	app.Use(func(*fiber.Ctx) error {
		return refusal.New(wire.CodeForbidden, "tasks can only call these endpoints: %s", strings.Join(taskEndpoints, ", "))
	})
	return &TaskAPI{app.Handler()}
}

// Keys among the values of a request.
type (
	namespaceKey struct{} // the namespace of the task
	attemptKey   struct{} // a context that ends with its attempt
)

// enterAsTask limits a request to the namespace of its task.
func enterAsTask(c *fiber.Ctx) (err error) {
	defer catch(&err)
	if task := c.Query("task"); strings.HasPrefix(c.Path(), "/v1/state") && task != "" && task != keyvalue.ResultsScope {
		return refusal.New(wire.CodeForbidden, "tasks can only use shared keys and those of %s here: remove ?task=", keyvalue.ResultsScope)
	}
	if ctx, ok := c.Locals(attemptKey{}).(context.Context); ok {
		c.SetUserContext(ctx)
	}
	namespace, _ := c.Locals(namespaceKey{}).(string)
	grant := auth.Grant{Role: "task", Rights: auth.Read | auth.Submit | auth.Operate, Namespaces: []string{namespace}}
	endpoint.SetAccess(c, &auth.Access{Name: "task", Grants: []auth.Grant{grant}})
	return c.Next()
}

// Call performs a request in a namespace. The body is JSON or empty. The error reports a response above 2 MiB.
// For some minutes, a POST with the same idempotency key has no further effect. A wait for a task or a run ends with ctx.
func (a *TaskAPI) Call(ctx context.Context, namespace, key, method, target string, body []byte) (status int, response []byte, err error) {
	var c fasthttp.RequestCtx
	conn, _ := net.Pipe() // it carries nothing, but handlers set its deadlines
	defer conn.Close()
	c.Init2(conn, nil, false)
	c.Request.Header.SetMethod(method)
	c.Request.SetRequestURI(target)
	c.Request.Header.SetContentType(wire.TypeJSON)
	c.Request.Header.Set(wire.HeaderIdempotencyKey, key)
	c.Request.Header.Set(wire.HeaderKeyTTL, "5m")
	c.Request.SetBodyStream(bytes.NewReader(body), len(body))
	c.SetUserValue(namespaceKey{}, namespace)
	c.SetUserValue(attemptKey{}, ctx)
	a.handle(&c)
	defer c.Response.Reset() // closes the files of a stream
	if c.Response.StatusCode() == fiber.StatusNoContent {
		return fiber.StatusNoContent, nil, nil
	}
	stream := c.Response.BodyStream()
	if stream == nil {
		stream = bytes.NewReader(c.Response.Body())
	}
	if response, err = io.ReadAll(io.LimitReader(stream, maxTaskResponse+1)); len(response) > maxTaskResponse {
		return 0, nil, errors.New("the response has more than 2 MiB, which a task cannot read: pass large results on with a chain")
	}
	return c.Response.StatusCode(), response, err
}
