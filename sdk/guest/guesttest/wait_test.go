package guesttest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/guest/guesttest"
)

var _ = guest.Handle("waits", func(ctx *guest.Context, _ struct{}) (string, error) {
	other := make(chan error)
	go func() { other <- ctx.Sleep(time.Hour) }()
	refused := <-other != nil
	n, err := guest.Get[int](ctx, "run")
	if err != nil {
		return "", errors.Join(err, ctx.Sleep(time.Hour))
	}
	_, late := guest.WaitFor[bool](ctx, "paid", time.Hour)
	paid, err := guest.WaitFor[bool](ctx, "paid")
	return fmt.Sprint(refused, n, errors.Is(late, guest.ErrWaitTimeout), paid, ctx.Attempt()), err
})

func TestWaits_endInTheOrderOfTheOptions(t *testing.T) {
	a := guesttest.Run(t, "waits", nil, guesttest.Ended(guesttest.Success("run", 7)), guesttest.Elapsed(), guesttest.Signal("paid", nil))
	if got := guesttest.Output[string](t, a); got != "true 7 true true 4" {
		t.Error(got)
	}
	a = guesttest.Run(t, "waits", nil, guesttest.Revoked())
	if !a.FailedWith("cancelled") {
		t.Errorf("after a revoke: %+v", a.Failure)
	}
	a = guesttest.Run(t, "waits", nil)
	if !a.FailedWith("invalid_wait") {
		t.Errorf("without an end: %+v", a.Failure)
	}
}

var _ = guest.Handle("expired", func(ctx *guest.Context, _ struct{}) (int, error) {
	_, _ = ctx.WaitAny([]string{"a", "b"}, nil)
	return guest.Get[int](ctx, "b")
})

func TestWaitAny_keepsTheOtherResults(t *testing.T) {
	both := guesttest.Ended(guesttest.Success("a", 1), guesttest.Success("b", 2))
	if got := guesttest.Output[int](t, guesttest.Run(t, "expired", nil, both, guesttest.Ended(guest.Run{ID: "b", State: "unknown"}))); got != 2 {
		t.Error(got)
	}
}

var _ = guest.Handle("refunds", func(ctx *guest.Context, _ struct{}) (int, error) {
	err := ctx.Sleep(time.Hour)
	return 0, fmt.Errorf("order 7: %w", errors.Join(err, guest.Errorf("refund", "the bank is down")))
})

func TestCancellation_doesNotHideAFailedCleanup(t *testing.T) {
	if a := guesttest.Run(t, "refunds", nil, guesttest.Revoked()); !a.FailedWith("refund") {
		t.Errorf("got %+v", a.Failure)
	}
}
