package guesttest_test

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/guest/guesttest"
)

var _ = guest.Handle("half", func(ctx *guest.Context, n int) (int, error) {
	ctx.Log.Info("halving", "n", n)
	if n%2 != 0 {
		return 0, guest.Retry(errors.New("odd"), 0)
	}
	return n / 2, nil
}, guest.Queue("q"))

func TestRun(t *testing.T) {
	a := guesttest.Run(t, "half", 4)
	if got := guesttest.Output[int](t, a); got != 2 || a.Log != "level=INFO msg=halving n=4\n" || a.Retried() || a.Fatal() {
		t.Errorf("%+v", a)
	}
	a = guesttest.Run(t, "half", 3)
	if !a.FailedWith("error") || !a.Retried() || a.Fatal() || a.Output != nil {
		t.Errorf("%+v", a)
	}
}

// TestEndings verifies that mistakes in the test or the module end the test.
func TestEndings(t *testing.T) {
	for want, run := range map[string]func(testing.TB){
		`no task "third"; its tasks are [expired greet half half_of_it late order patience post_letter publish refunds sum_of_halves sync waits write_letter]`: func(t testing.TB) {
			guesttest.Run(t, "third", 1)
		},
		"the call is not valid JSON":                 func(t testing.TB) { guesttest.Run(t, "half", make(chan int)) },
		"the attempt failed: error: odd":             func(t testing.TB) { guesttest.Output[int](t, guesttest.Run(t, "half", 3)) },
		"cannot decode the output as string: json: ": func(t testing.TB) { guesttest.Output[string](t, guesttest.Run(t, "half", 4)) },
	} {
		if got := ending(t, run); !strings.Contains(got, want) {
			t.Errorf("ended with %q, want %q", got, want)
		}
	}
}

// ending runs a separate test and returns its final error message.
func ending(t *testing.T, run func(testing.TB)) string {
	f := &fake{TB: t}
	done := make(chan struct{})
	go func() {
		defer close(done)
		run(f)
	}()
	<-done
	return f.words
}

type fake struct {
	testing.TB
	words string
}

func (*fake) Helper() {}

func (f *fake) Fatalf(format string, args ...any) {
	f.words = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

var _ = guest.Handle("publish", func(ctx *guest.Context, _ struct{}) (int, error) {
	if err := ctx.Emit("sales", map[string]int{"rows": 3}); err != nil {
		return 0, err
	}
	events, err := ctx.AssetEvents("sales")
	return len(events), err
})

func TestEmit_recordsEvents(t *testing.T) {
	a := guesttest.Run(t, "publish", nil, guesttest.WithEvents("sales", 1, "b"))
	if guesttest.Output[int](t, a) != 3 || len(a.Events["sales"]) != 1 || string(a.Events["sales"][0]) != `{"rows":3}` {
		t.Errorf("got %+v", a)
	}
}
