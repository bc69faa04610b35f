package host

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
)

func TestIdleChild_cannotComputeOrGrow(t *testing.T) {
	for _, script := range []string{"spin", "grow"} {
		h := hostileHost(t, script)
		if o := run(t, h, attempt(guest(t, "tiny", KindCommand), "x")); !o.OK {
			t.Fatalf("%+v", o.Error)
		}
		eventually(t, "the end of the child: "+script, func() (ended bool) {
			look(h, func(l *loop) { ended = len(l.children) == 0 })
			return ended
		})
	}
}

func TestChild_exitsWithoutALayerOfTheProbe(t *testing.T) {
	h := newHost(t)
	p, err := h.spawner.start(&spec{args: h.cfg.SandboxArgs})
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	load := frame.Load{Probe: true} // without Slack, it cannot limit its address space
	if _, err := p.toChild.Write(frame.End(load.Append(frame.Begin(nil, frame.KindLoad)))); err != nil {
		t.Error(err)
	}
	said := string(drainStderr(p.stderr))
	if state, err := p.Wait(); err != nil || state.Success() || !strings.HasPrefix(said, frame.MissingLayer+"address_space") {
		t.Errorf("%v, %v: %s", state, err, said)
	}
}

func TestImports_sleepingOneDelaysNoOtherNamespace(t *testing.T) {
	h := newLanguageHost(t)
	h.compiler.imports = newImportSlots(1)
	module := func(namespace, line string) Module {
		m := pythonModule(t, "", map[string]string{"job.py": "import time\nfrom windrow import task\n@task\ndef f(): pass\n" + line})
		m.Namespace = namespace
		return m
	}
	if err := h.PrepareLanguage(t.Context(), "python"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	sleeper, ended := module("first", "time.sleep(3600)"), make(chan error, 1)
	go func() { ended <- h.Compile(ctx, sleeper) }()
	eventually(t, "the import makes room", func() bool { return len(h.compiler.imports.sleeping) == 1 })
	if err := h.Compile(ctx, module("second", "while True: time.sleep(0.01)")); !errors.Is(err, errManySleep) {
		t.Errorf("a second sleeper: %v", err)
	}
	if err := h.Compile(ctx, module("other", "")); err != nil || len(ended) > 0 {
		t.Errorf("another namespace has failed or waited: %v", err)
	}
}

func TestLibraries_damagedOneKeepsTheRuntime(t *testing.T) {
	h := newLanguageHost(t)
	if err := h.Compile(t.Context(), hostileModule(t, library{}, 1, "")); err != nil {
		t.Fatal(err)
	}
	before, _ := h.compiler.language(t.Context(), "python", "")
	code, _ := filepath.Glob(filepath.Join(h.cfg.CacheDir, libraryPrefix+"*", "*", "*"))
	if len(code) != 1 {
		t.Fatalf("the library has the code %q", code)
	}
	if err := errors.Join(os.Remove(code[0]), os.WriteFile(code[0], []byte("damaged"), 0o644)); err != nil { // other tests share the old file
		t.Fatal(err)
	}
	if o := run(t, h, call(hostileModule(t, library{}, 2, ""), "call", `{}`)); !o.OK {
		t.Errorf("%+v", o.Error)
	}
	if after, err := h.compiler.language(t.Context(), "python", ""); after != before {
		t.Errorf("the runtime was compiled again: %v", err)
	}
}
