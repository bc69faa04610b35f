package host

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"testing"

	"github.com/windrow-dev/windrow/runtime/sandbox/self"
	"github.com/windrow-dev/windrow/runtime/source"
)

// The sandboxes of a language use the same memory for its compiled code.
func TestSandboxes_shareCode(t *testing.T) {
	if !self.Patched() {
		t.Skip("run make test FULL=1: only the patched engine shares code")
	}
	mappedCode := regexp.MustCompile(` r-xp .*/wazero-[^/]+/[0-9a-f]{64}\n`)
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "small"}, map[string]string{"small.py": "testdata/small.py"})
	if o := run(t, h, call(m, "add", `{"args":[1,2]}`)); !o.OK {
		t.Fatalf("%+v", o.Error)
	}
	var pids []int
	look(h, func(l *loop) {
		for _, c := range l.children {
			pids = append(pids, c.Pid)
		}
	})
	for _, pid := range pids {
		maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
		if errors.Is(err, fs.ErrPermission) {
			t.Skip("this system shows the memory of a sandbox only to root")
		}
		if err != nil || !mappedCode.Match(maps) {
			t.Errorf("sandbox %d has its own copy of the code: %v\n%s", pid, err, maps)
		}
	}
	if len(pids) == 0 {
		t.Error("there is no sandbox")
	}
}
