package suite

import (
	"strings"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (s *suite) routes() {
	t := s.T
	ctx := bounded(t)
	before := must[*wire.Routes](t)(s.c.Routes.Get(ctx)).Routes
	defer func() {
		if _, err := s.c.Routes.Put(bounded(t), before); err != nil {
			t.Error(err)
		}
	}()
	queue := "suite-" + strings.ToLower(windrow.NewIdempotencyKey())
	set := must[*wire.Routes](t)(s.c.Routes.Put(ctx, []wire.Route{
		{Match: "suite-ech?.m*", Call: wire.Call{Queue: queue, Priority: new(8)}},
		{Match: "suite-echo.*", Call: wire.Call{Queue: "never"}},
	}))
	if got := must[*wire.Routes](t)(s.c.Routes.Get(ctx)).Routes; len(set.Routes) != 2 || len(got) != 2 || got[0].Match != "suite-ech?.m*" || got[0].Queue != queue {
		t.Fatalf("set %+v, then %+v", set, got)
	}
	made := must[*wire.Submitted](t)(s.c.Tasks.Submit(ctx, wire.Call{Task: "suite-echo.main"}))
	if got := must[*wire.Task](t)(s.c.Tasks.Get(ctx, made.ID)); got.Queue != queue || got.Priority != 8 {
		t.Errorf("it stands in %s with priority %d", got.Queue, got.Priority)
	}
	made = must[*wire.Submitted](t)(s.c.Tasks.Submit(ctx, wire.Call{Task: "suite-echo.main", Queue: "default"}))
	if got := must[*wire.Task](t)(s.c.Tasks.Get(ctx, made.ID)); got.Queue != "default" || got.Priority != 8 {
		t.Errorf("a call that names its queue stands in %s with priority %d", got.Queue, got.Priority)
	}
	_, err := s.c.Routes.Put(ctx, []wire.Route{{Match: "[", Call: wire.Call{Queue: "x"}}})
	refused(t, err, 400, wire.CodeInvalidField)
}
