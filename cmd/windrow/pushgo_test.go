package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func TestPush_runsOrdinaryGo(t *testing.T) {
	n := inprocess.New(t)
	n.Start()
	api := httptest.NewServer(http.NotFoundHandler())
	defer api.Close()
	if _, err := n.Client().Connections.Put(t.Context(), "api", wire.ConnectionSettings{BaseURL: api.URL}); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "--server", n.URL(), "push", "testdata/ordinary").Want(t, cli.ExitOK).Says(t, "ordinary can open connections directly")
	for name, want := range map[string]string{"get": "true", "many": "true", "zone": "Europe/Berlin", "dial": "no_connection", "child": "wait for child"} {
		task, err := n.Client().Tasks.SubmitWait(t.Context(), wire.Call{Task: "ordinary." + name})
		if task == nil {
			t.Fatal(err)
		}
		shown := invoke(t, "", "--server", n.URL(), "task", "show", task.ID).Stdout
		if !strings.Contains(shown, want) || (task.Error != nil) != (name == "dial") {
			t.Errorf("%s: want %q in\n%s", name, want, shown)
		}
	}
}
