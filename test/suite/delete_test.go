package suite

import (
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// deletes deletes finished tasks and runs, individually and by label. It
// verifies that unfinished ones cannot be deleted.
func (s *suite) deletes() {
	t := s.T
	ctx := bounded(t)
	labels := map[string]string{"mark": windrow.NewIdempotencyKey()}
	done := func() string {
		return must[*windrow.Task](t)(s.c.SubmitWait(ctx, windrow.Call{Task: "suite-echo.main", Labels: labels})).ID
	}
	one := done()
	if err := s.c.DeleteTask(ctx, one); err != nil {
		t.Errorf("delete a finished task: %v", err)
	}
	_, err := s.c.Task(ctx, one)
	refused(t, err, 404, wire.CodeNotFound)
	refused(t, s.c.DeleteTask(ctx, one), 404, wire.CodeNotFound)
	later := must[*windrow.Submitted](t)(s.c.Submit(ctx, windrow.Call{Task: "suite-echo.main", Countdown: new(wire.Duration(3600e9)), Labels: labels}))
	refused(t, s.c.DeleteTask(ctx, later.ID), 409, wire.CodeRunning)
	done()
	done()
	if n := must[int](t)(s.c.DeleteAllTasks(ctx, windrow.DeleteTasks{Labels: labels})); n != 2 {
		t.Errorf("%d finished tasks were deleted, want 2", n)
	}
	must[*windrow.Task](t)(s.c.Task(ctx, later.ID))
	must[*windrow.Submitted](t)(s.c.Revoke(ctx, later.ID, false))
	_, err = s.c.DeleteAllTasks(ctx, windrow.DeleteTasks{})
	refused(t, err, 400, wire.CodeInvalidField)

	run := must[*windrow.CanvasRun](t)(s.c.CanvasWait(ctx, echoOf(1)))
	if err := s.c.DeleteRun(ctx, run.ID); err != nil {
		t.Errorf("delete a finished run: %v", err)
	}
	_, err = s.c.GetRun(ctx, run.ID)
	refused(t, err, 404, wire.CodeNotFound)
}
