package host

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/test/guests"
)

func isWarm(h *Host, m *Module) bool {
	names, _ := h.Warm()
	return slices.Contains(names, m.codeName())
}

// A module needs another import when its environment changes. The host is cold until that ends.
func TestColdStart_isReportedAndOutlivesItsAttempt(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "one")
	if err := h.Compile(t.Context(), m); err != nil || !isWarm(h, &m) {
		t.Fatalf("not warm after an upload: %v", err)
	}
	release, err := h.compiler.importing.Take(t.Context(), m.Namespace)
	if err != nil {
		t.Fatal(err)
	}
	m.Env = NewEnvironment(map[string]string{"A": "b"}, false)
	cold, ended := make(chan bool, 2), make(chan Result, 1)
	a := &Attempt{Module: m, OnCold: func(_ CodeName, is bool) { cold <- is }}
	h.Submit(a, func(r Result) { ended <- r })
	if !<-cold || isWarm(h, &m) {
		t.Error("the host claims to be warm")
	}
	h.Drop(a.ID)
	if r := <-ended; r.Began || r.Outcome.Error != nil {
		t.Errorf("not handed back: %+v", r)
	}
	release()
	eventually(t, "the host is warm", func() bool { return isWarm(h, &m) })
}

func TestColdStart_logsAFailureAfterItsAttemptHasLeft(t *testing.T) {
	broken, left := errors.New("the disk is broken"), make(chan struct{})
	var logged atomic.Bool
	h := newHost(t, func(c *Config) {
		c.ShareCode = func(context.Context, string, string, string, func() error) error {
			<-left
			return broken
		}
		c.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if err, _ := a.Value.Any().(error); errors.Is(err, broken) {
				logged.Store(true)
			}
			return a
		}}))
	})
	a := &Attempt{Module: addGuest(t, guests.Add)}
	a.OnCold = func(CodeName, bool) { h.Drop(a.ID) }
	h.Submit(a, func(Result) { close(left) })
	eventually(t, "the failure is logged", logged.Load)
}

func TestPrepare_doesNotImportWithoutTheEnvironment(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "bad")
	m.NeedsEnv = true
	if err := h.Prepare(t.Context(), m); err != nil || isWarm(h, &m) {
		t.Errorf("the module was imported: %v", err)
	}
	if err := h.Compile(t.Context(), m); !IsModuleFault(err) || isWarm(h, &m) {
		t.Errorf("the import did not fail: %v", err)
	}
}
