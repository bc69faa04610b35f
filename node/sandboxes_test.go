package node

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestWeakSandbox_needsPermission(t *testing.T) {
	for _, c := range []struct {
		held    string
		missing string
	}{
		{"namespaces landlock mdwe seccomp", "[]"},
		{"namespaces mdwe seccomp", "[landlock]"},
		{"landlock", "[seccomp]"},
		{"", "[landlock seccomp]"},
	} {
		if got := fmt.Sprint(missingLayers(strings.Fields(c.held), true)); got != c.missing {
			t.Errorf("with %q, %s is missing, want %s", c.held, got, c.missing)
		}
	}
	if err := checkSandboxLayers([]string{"seccomp"}, "linux", false); err == nil || !strings.Contains(err.Error(), "--allow-weak-sandbox") {
		t.Errorf("a weak sandbox: %v", err)
	}
	for system, allowed := range map[string]bool{"linux": true, "darwin": false, "windows": false} {
		if err := checkSandboxLayers([]string{"seccomp"}, system, allowed); err != nil {
			t.Errorf("%s, allowed %v: %v", system, allowed, err)
		}
	}
}

func TestUnpatchedEngine_needsPermission(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	if err := checkPatches(false, false, log); err == nil || !strings.Contains(err.Error(), "make build") {
		t.Errorf("without the patches: %v", err)
	}
	if err := errors.Join(checkPatches(true, false, log), checkPatches(false, true, log)); err != nil {
		t.Error(err)
	}
}

func TestMissingLayers_includeThePatches(t *testing.T) {
	if got := fmt.Sprint(missingLayers(essentialLayers, false)); got != "[engine_patches]" {
		t.Errorf("got %s", got)
	}
}
