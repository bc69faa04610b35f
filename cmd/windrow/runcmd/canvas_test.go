package runcmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestFailedTask_isTheItemOfAMap checks that the hint after a failed run names a task with a log.
func TestFailedTask_isTheItemOfAMap(t *testing.T) {
	answers := map[string]string{
		"/v1/runs/good": `{"id": "good", "state": "success"}`,
		"/v1/runs/bad":  `{"id": "bad", "state": "failed", "cause": "item"}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, answers[r.URL.Path])
	}))
	t.Cleanup(server.Close)
	c, err := windrow.New(windrow.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	for cause, want := range map[string]string{"map": "item", "mail": "mail", "unknown": "unknown"} {
		each := wire.RunTask{TaskID: "map", WorkflowTaskFields: wire.WorkflowTaskFields{Runs: []string{"good", "bad"}}}
		run := &wire.Run{ID: "run", Cause: cause, Tasks: map[string]wire.RunTask{"load": each, "mail": {TaskID: "mail"}}}
		run.Workflow = "nightly"
		if got := failedTask(t.Context(), c, run); got != want {
			t.Errorf("a run that failed because of %s: got %s, want %s", cause, got, want)
		}
	}
}
