package builtin

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

func TestBashDigest(t *testing.T) {
	checkout.NeedsMake(t)
	wasm, err := Bash()
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(wasm)
	if want := "sha256:" + hex.EncodeToString(sum[:]); BashDigest() != want {
		t.Errorf("bash.digest is %s, but the module has %s: run runtime/builtin/bash/build.sh", BashDigest(), want)
	}
}

func TestProgram_onlyOfBash(t *testing.T) {
	for name, want := range map[string]bool{"windrow.bash": true, "windrow.sql": false, "mine.bash": false} {
		module, task, _ := strings.Cut(name, ".")
		if digest, ok := Program(&queue.Spec{Module: module, Task: task}); ok != want || ok && digest != BashDigest() {
			t.Errorf("%s: %q, %v", name, digest, ok)
		}
	}
}
