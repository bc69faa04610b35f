package inprocess

import (
	"bytes"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
)

func TestNode_keepsResultsAcrossRestarts(t *testing.T) {
	n := New(t, "--auth", "token")
	n.Start()
	c := n.Client()
	if _, _, err := c.Modules.Push(t.Context(), "echo", bytes.NewReader(guests.Wasm(guests.Echo))); err != nil {
		t.Fatal(err)
	}
	submitted, err := c.Tasks.Submit(t.Context(), wire.Call{Task: "echo.main", Input: []byte("7")})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if task, err := c.Tasks.Wait(t.Context(), submitted.ID); err != nil || string(task.Result) != "7" {
			t.Fatalf("%+v, %v", task, err)
		}
		n.Stop()
		n.Start()
	}
}
