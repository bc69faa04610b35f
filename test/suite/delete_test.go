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
		return must[*wire.Task](t)(s.c.Tasks.SubmitWait(ctx, wire.Call{Task: "suite-echo.main", Labels: labels})).ID
	}
	one := done()
	if err := s.c.Tasks.Delete(ctx, one); err != nil {
		t.Errorf("delete a finished task: %v", err)
	}
	_, err := s.c.Tasks.Get(ctx, one)
	refused(t, err, 404, wire.CodeNotFound)
	refused(t, s.c.Tasks.Delete(ctx, one), 404, wire.CodeNotFound)
	later := must[*wire.Submitted](t)(s.c.Tasks.Submit(ctx, wire.Call{Task: "suite-echo.main", Countdown: new(wire.Duration(3600e9)), Labels: labels}))
	refused(t, s.c.Tasks.Delete(ctx, later.ID), 409, wire.CodeRunning)
	done()
	done()
	if n := must[int](t)(s.c.Tasks.DeleteAll(ctx, wire.DeleteTasks{Labels: labels})); n != 2 {
		t.Errorf("%d finished tasks were deleted, want 2", n)
	}
	must[*wire.Task](t)(s.c.Tasks.Get(ctx, later.ID))
	must[*wire.Submitted](t)(s.c.Tasks.Revoke(ctx, later.ID, false))
	_, err = s.c.Tasks.DeleteAll(ctx, wire.DeleteTasks{})
	refused(t, err, 400, wire.CodeInvalidField)

	run := must[*wire.Run](t)(s.c.Runs.SubmitWait(ctx, echoOf(1)))
	if err := s.c.Runs.Delete(ctx, run.ID); err != nil {
		t.Errorf("delete a finished run: %v", err)
	}
	_, err = s.c.Runs.Get(ctx, run.ID)
	refused(t, err, 404, wire.CodeNotFound)
}
