package blobs

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestModules_keepsPartsWhileAModuleNeedsThem(t *testing.T) {
	m := &Modules{known: map[string]*knownModule{
		"old": {parts: []wire.Blob{{Digest: "own"}, {Digest: "shared"}}, used: time.Now().Add(-2 * KeepUnused)},
		"new": {parts: []wire.Blob{{Digest: "shared"}}, used: time.Now()},
	}}
	if m.Keep("own") {
		t.Error("the part of an unused module is kept")
	}
	if _, ok := m.Local("old"); ok {
		t.Error("a module is known although its part can be deleted")
	}
	if !m.Keep("shared") || !m.Keep("new") {
		t.Error("a module in use is not kept")
	}
}
