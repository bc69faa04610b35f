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
	set := wire.StateSettings{Value: json.RawMessage(`[1]`), IfVersion: &absent}
	e := must[*wire.StateEntry](t)(s.c.State.Put(ctx, task, key, set))
	if string(e.Value) != "[1]" || e.Key != key || e.Task != task || e.Version == 0 {
		t.Fatalf("made %+v", e)
	}
	_, err := s.c.State.Put(ctx, task, key, set)
	refused(t, err, 409, wire.CodeConflict)
	refused(t, s.c.State.Change(ctx, task, wire.StateChange{Key: key, Shared: true, Add: 1}, wire.StateChange{Key: key, Add: 1}), 409, wire.CodeNotNumber)
	if err := s.c.State.Change(ctx, task, wire.StateChange{Key: key, Shared: true, Add: 2}, wire.StateChange{Key: key, Delete: true}); err != nil {
		t.Fatal(err)
	}
	if e := must[*wire.StateEntry](t)(s.c.State.Get(ctx, "", key)); string(e.Value) != "2" {
		t.Errorf("added %+v", e)
	}
	_, err = s.c.State.Get(ctx, task, key)
	refused(t, err, 404, wire.CodeNotFound)
	if list := must[[]wire.StateEntry](t)(windrow.Collect(s.c.State.List(ctx, "", key), 0)); len(list) != 1 || list[0].Task != "" {
		t.Errorf("listed %+v", list)
	}
	if err := s.c.State.Delete(ctx, "", key); err != nil {
		t.Fatal(err)
	}
}
