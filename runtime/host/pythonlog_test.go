package host

import (
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/abi"
)

func TestPythonLog_keepsLongLinesAndReportsMasks(t *testing.T) {
	const job = `
import os
from windrow import task
from windrow.airflow._masking import mask_secret
mask_secret("at the import")
@task
def say():
    mask_secret({"in the task"}, "token")
    print("x" * 20000, end="", flush=True)
    os.write(2, b"between\n")
`
	a := call(pythonModule(t, "", map[string]string{"job.py": job}), "say", `{}`)
	var log []byte
	var masks []string
	a.OnLog = func(b []byte) { log = append(log, b...) }
	a.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
		if op == abi.OpMask {
			masks = append(masks, string(data))
		}
		reply(0, nil)
	}
	if o := run(t, newLanguageHost(t), a); !o.OK {
		t.Fatalf("%+v", o.Error)
	}
	if string(log) != strings.Repeat("x", 20000)+"\nbetween\n" || !slices.Equal(masks, []string{`"at the import"`, `{"token": ["in the task"]}`}) {
		t.Errorf("a log of %d bytes, and the masks %q", len(log), masks)
	}
}
