package suite

import (
	"encoding/json"
	"strings"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (s *suite) state() {
	t, ctx := s.T, bounded(s.T)
	const task = "echo.main"
	key := "suite/" + strings.ToLower(windrow.NewIdempotencyKey())
	absent := uint64(0)
	set := windrow.StateSettings{Value: json.RawMessage(`[1]`), IfVersion: &absent}
	e := must[*windrow.StateEntry](t)(s.c.PutState(ctx, task, key, set))
	if string(e.Value) != "[1]" || e.Key != key || e.Task != task || e.Version == 0 {
		t.Fatalf("made %+v", e)
	}
	_, err := s.c.PutState(ctx, task, key, set)
	refused(t, err, 409, wire.CodeConflict)
	refused(t, s.c.ChangeState(ctx, task, windrow.StateChange{Key: key, Shared: true, Add: 1}, windrow.StateChange{Key: key, Add: 1}), 409, wire.CodeNotNumber)
	if err := s.c.ChangeState(ctx, task, windrow.StateChange{Key: key, Shared: true, Add: 2}, windrow.StateChange{Key: key, Delete: true}); err != nil {
		t.Fatal(err)
	}
	if e := must[*windrow.StateEntry](t)(s.c.StateEntry(ctx, "", key)); string(e.Value) != "2" {
		t.Errorf("added %+v", e)
	}
	_, err = s.c.StateEntry(ctx, task, key)
	refused(t, err, 404, wire.CodeNotFound)
	if list := must[[]windrow.StateEntry](t)(windrow.Collect(s.c.StateEntries(ctx, "", key), 0)); len(list) != 1 || list[0].Task != "" {
		t.Errorf("listed %+v", list)
	}
	if err := s.c.RemoveState(ctx, "", key); err != nil {
		t.Fatal(err)
	}
}
