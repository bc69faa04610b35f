package suite

import (
	"encoding/json"
	"slices"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Signatures of the guests.
func echoOf(v any) wire.Canvas {
	return canvas.Sig(wire.Call{Task: "suite-echo.main", Input: windrow.JSON(v)})
}

var (
	echoes = canvas.S("suite-echo.main")
	fails  = canvas.Si("suite-fail.main")
)

// play runs a canvas to its end.
func (s *suite) play(c wire.Canvas) *wire.Run {
	t := s.T
	t.Helper()
	return must[*wire.Run](t)(s.c.Runs.SubmitWait(bounded(t), c))
}

// results tests the result of every kind of canvas.
func (s *suite) results() {
	one, two := echoOf(1), echoOf(2)
	for _, c := range []struct {
		name   string
		canvas wire.Canvas
		want   string
	}{
		{"task", one, `1`},
		{"chain", canvas.Chain(one, echoes), `1`},
		{"first argument", canvas.Chain(one, canvas.S("suite-echo.main", 5)), `{"args":[1,5],"kwargs":{}}`},
		{"named args", canvas.Chain(one, canvas.Sig(wire.Call{Task: "suite-echo.main", Args: windrow.Args()})), `{"args":[1],"kwargs":{}}`},
		{"immutable", canvas.Chain(one, canvas.Si("suite-echo.main", 5)), `{"args":[5],"kwargs":{}}`},
		{"group", canvas.Group(one, two), `[1,2]`},
		{"group of one", canvas.Chain(canvas.Group(one), echoes), `[1]`},
		{"group of none", canvas.Group(), `[]`},
		{"empty header", canvas.Chord(nil, echoes), `[]`},
		{"group in a group", canvas.Group(canvas.Group(one), canvas.Group()), `[[1],[]]`},
		{"chord", canvas.Chord([]wire.Canvas{one, two}, echoes), `[1,2]`},
		{"chord in a chain", canvas.Chain(one, canvas.Group(echoes, echoes), echoes), `[1,1]`},
		{"chord of a chord", canvas.Chord([]wire.Canvas{one}, canvas.Chord([]wire.Canvas{echoes, two}, echoes)), `[[1],2]`},
		{"map", canvas.Map(echoes, []any{1, "a", nil}), `[1,"a",null]`},
		{"map of none", canvas.Map(echoes, []int{}), `[]`},
		{"starmap", canvas.Starmap(canvas.S("suite-echo.main", 9), [][]any{{1, 2}, {}}), `[{"args":[1,2,9],"kwargs":{}},{"args":[9],"kwargs":{}}]`},
		{"chunks", canvas.Chunks(echoes, [][]any{{1}, {2}, {3}}, 2), `[[{"args":[1],"kwargs":{}},{"args":[2],"kwargs":{}}],[{"args":[3],"kwargs":{}}]]`},
		{"map in a chain", canvas.Chain(one, canvas.Map(echoes, []int{7}), echoes), `[7]`},
		{"nested", canvas.Chain(canvas.Group(canvas.Chain(one, echoes), canvas.Map(echoes, []int{3})), echoes), `[1,[3]]`},
	} {
		s.Run(c.name, func(t *testing.T) {
			r := (&suite{T: t, c: s.c}).play(c.canvas)
			if r.State != wire.RunSuccess {
				t.Fatalf("%s: %+v", r.State, r.Error)
			}
			jsonEqual(t, string(r.Result), c.want)
		})
	}
}

// states verifies the final states of a run's tasks.
func (s *suite) states(r *wire.Run, want map[string]string) {
	t := s.T
	t.Helper()
	for name, state := range want {
		if got := r.Tasks[name].State; got != state {
			t.Errorf("%s: %s, want %s", name, got, state)
		}
	}
	if len(r.Tasks) != len(want) {
		t.Errorf("%d tasks, want %d", len(r.Tasks), len(want))
	}
}

func (s *suite) failures() {
	t := s.T
	r := s.play(canvas.Chain(echoOf(1), canvas.Group(fails, echoes), echoes))
	s.states(r, map[string]string{"chain-0": wire.StateSuccess, "chain-1-group-0": wire.StateFailure, "chain-1-group-1": wire.StateSuccess,
		"chain-2": wire.StateUpstreamFailed})
	if r.State != wire.RunFailed || r.Error == nil || r.Cause != r.Tasks["chain-1-group-0"].TaskID || r.Result != nil {
		t.Errorf("%+v", r)
	}
	if _, err := windrow.RunResult[any](r); err == nil {
		t.Error("the result of a failed run was read")
	}
	r = s.play(canvas.Chord([]wire.Canvas{fails, echoOf(1)}, echoes))
	s.states(r, map[string]string{"chord-header-0": wire.StateFailure, "chord-header-1": wire.StateSuccess, "chord-body": wire.StateUpstreamFailed})
}

func (s *suite) callbacks() {
	t := s.T
	good := s.play(canvas.Link(canvas.LinkError(canvas.Group(echoOf(1), echoOf(2)), echoes), echoes))
	s.states(good, map[string]string{"group-0": wire.StateSuccess, "group-1": wire.StateSuccess, "group-link-0": wire.StateSuccess,
		"group-link_error-0": wire.StateSkipped})
	jsonEqual(t, string(good.Tasks["group-link-0"].Result), `[1,2]`)
	bad := s.play(canvas.LinkError(canvas.Link(canvas.Chain(canvas.LinkError(fails, echoes), echoes), echoes), echoes))
	s.states(bad, map[string]string{"chain-0": wire.StateFailure, "chain-0-link_error-0": wire.StateSuccess, "chain-1": wire.StateUpstreamFailed,
		"chain-link-0": wire.StateUpstreamFailed, "chain-link_error-0": wire.StateSuccess})
	for _, name := range []string{"chain-0-link_error-0", "chain-link_error-0"} {
		var told struct {
			ID, Task string
			Error    wire.Error
		}
		if err := json.Unmarshal(bad.Tasks[name].Result, &told); err != nil || told.ID != bad.Tasks["chain-0"].TaskID || told.Task != "suite-fail.main" ||
			told.Error.Type != "exit_code" {
			t.Errorf("%s was given %s", name, bad.Tasks[name].Result)
		}
	}
	if bad.State != wire.RunFailed || !bad.Tasks["chain-link_error-0"].Callback || good.State != wire.RunSuccess {
		t.Errorf("%s, %s", bad.State, good.State)
	}
	// A callback that fails does not make the run fail.
	if r := s.play(canvas.Link(echoOf(1), fails)); r.State != wire.RunSuccess || r.Tasks["task-link-0"].State != wire.StateFailure {
		t.Errorf("%+v", r)
	}
}

func (s *suite) runs() {
	t := s.T
	long := canvas.Sig(wire.Call{Task: "suite-sleep.main", Input: windrow.JSON(600_000)})
	started := must[*wire.Started](t)(s.c.Runs.Submit(bounded(t), canvas.Chain(long, echoes)))
	if started.Kind != "chain" || wire.RunFinal(started.State) {
		t.Errorf("%+v", started)
	}
	all := must[[]wire.Run](t)(windrow.Collect(s.c.Runs.List(bounded(t), windrow.RunFilter{Kind: "chain", States: []string{wire.RunRunning}, PageSize: 1}), 0))
	if !slices.ContainsFunc(all, func(r wire.Run) bool { return r.ID == started.ID }) {
		t.Errorf("%s is not listed", started.ID)
	}
	if got := must[*wire.Started](t)(s.c.Runs.Cancel(bounded(t), started.ID)); got.ID != started.ID {
		t.Errorf("%+v", got)
	}
	r := must[*wire.Run](t)(s.c.Runs.Wait(bounded(t), started.ID))
	if r.State != wire.RunCancelled {
		t.Errorf("%+v", r)
	}
	s.states(r, map[string]string{"chain-0": wire.StateRevoked, "chain-1": wire.StateRevoked})
	tasks := must[[]wire.RunTask](t)(windrow.Collect(s.c.Runs.Tasks(bounded(t), started.ID), 0))
	if len(tasks) != 2 || tasks[0].Node != "chain-0" {
		t.Errorf("%+v", tasks)
	}
	_, err := s.c.Runs.Pause(bounded(t), started.ID)
	refused(t, err, 409, wire.CodeAlreadyEnded)
	_, err = s.c.Runs.Get(bounded(t), "01890a5d-ac96-774b-bcce-b30200000000")
	refused(t, err, 404, wire.CodeNotFound)
	key := windrow.IdempotencyKey(windrow.NewIdempotencyKey())
	first := must[*wire.Started](t)(s.c.Runs.Submit(bounded(t), canvas.Group(echoOf(1)), key))
	if again := must[*wire.Started](t)(s.c.Runs.Submit(bounded(t), canvas.Group(echoOf(1)), key)); again.ID != first.ID {
		t.Errorf("%s, then %s", first.ID, again.ID)
	}
}

func (s *suite) badCanvases() {
	t := s.T
	_, err := s.c.Runs.Submit(bounded(t), canvas.Chain())
	refused(t, err, 400, wire.CodeInvalidField)
	_, err = s.c.Runs.Submit(bounded(t), canvas.Chain(echoOf(1), canvas.Group(canvas.S("suite-echo.nothing"))))
	refused(t, err, 404, wire.CodeTaskNotFound)
}
