package api_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestTaskAPI_staysInItsNamespaceAndEndpoints(t *testing.T) {
	t.Parallel()
	b := start(t)
	task := "/v1/tasks/" + b.submit(`{"task": "etl.load", "countdown": "1h"}`).String()
	large := `{"changes": [{"key": "a", "value": "` + strings.Repeat("x", 60_000) + `"}, {"key": "b", "value": "` + strings.Repeat("x", 60_000) + `"}]}`
	tasks := b.srv.ForTasks()
	for _, c := range []struct {
		namespace, method, target, body string
		want                            int
	}{
		{b.ns, "GET", task, "", 200},
		{"other", "GET", task, "", 404},
		{"other", "GET", task + "?namespace=" + b.ns, "", 403},
		{"other", "POST", task + "/revoke", "", 404},
		{b.ns, "POST", task + "/revoke", `{"terminate": true}`, 200},
		{b.ns, "DELETE", task, "", 204},
		{b.ns, "POST", "/v1/tasks", `{"task": "etl.load"}`, 403},
		{b.ns, "GET", "/v1/connections", "", 403},
		{b.ns, "GET", "/v1/tasks/../connections", "", 403},
		{b.ns, "POST", "/v1/state?task=windrow.results", large, 204},
		{b.ns, "GET", "/v1/state/a?task=windrow.results", "", 200},
		{b.ns, "GET", "/v1/state/a", "", 404},
		{b.ns, "POST", "/v1/state", `{"changes": [{"key": "cursor", "value": 1}]}`, 403},
		{b.ns, "GET", "/v1/state/cursor?task=etl.load", "", 403},
	} {
		status, body, err := tasks.Call(t.Context(), c.namespace, "", c.method, c.target, []byte(c.body))
		if status != c.want || err != nil || status == 204 && len(body) > 0 {
			t.Errorf("%s %s in %s: %d %.200s %v, want %d", c.method, c.target, c.namespace, status, body, err, c.want)
		}
	}
}

// submitters gives each token the role submitter.
type submitters struct{ auth.Guard }

func (submitters) Identify([]byte) *auth.Access {
	return &auth.Access{Name: "web", Grants: []auth.Grant{{Role: auth.Submitter, Rights: auth.Read | auth.Submit, Namespaces: []string{auth.AllNamespaces}}}}
}

func TestStateTransaction_submitterChangesOnlyTheScopeOfResults(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Auth = submitters{} })
	b.do("POST", "/v1/state?task=windrow.results", `{"changes": [{"key": "a", "add": 1}]}`).ok(204, nil)
	b.do("POST", "/v1/state?task=windrow.results", `{"changes": [{"key": "a", "add": 1}, {"key": "b", "shared": true, "add": 1}]}`).problem(403, wire.CodeForbidden)
	b.do("POST", "/v1/state", `{"changes": [{"key": "celery-a", "add": 1}]}`).problem(403, wire.CodeForbidden)
	b.do("POST", "/v1/state?task=etl.load", `{"changes": [{"key": "celery-a", "add": 1}]}`).problem(403, wire.CodeForbidden)
}

func TestTaskAPI_waitEndsWithTheAttempt(t *testing.T) {
	t.Parallel()
	b := start(t)
	target := "/v1/tasks/" + b.submit(`{"task": "etl.load", "countdown": "1h"}`).String() + "?wait=60s"
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	began := time.Now()
	if status, body, err := b.srv.ForTasks().Call(ended, b.ns, "", "GET", target, nil); status >= 300 || time.Since(began) >= time.Minute {
		t.Errorf("%d %s %v after %s", status, body, err, time.Since(began))
	}
}
