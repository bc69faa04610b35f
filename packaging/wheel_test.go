package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestWheel_installsPackageProgramsAndWheelhouse installs a wheel with scripts in place of the programs.
func TestWheel_installsPackageProgramsAndWheelhouse(t *testing.T) {
	checkout.OnlyFull(t)
	if exec.Command("python3", "-c", "import tomllib, ensurepip").Run() != nil {
		t.Skip("needs Python 3.11 with venv: apt-get install python3-venv")
	}
	run := func(args ...string) string {
		t.Helper()
		out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	programs, env := t.TempDir(), t.TempDir()
	for _, name := range []string{"windrow", "windrowd"} {
		if err := os.WriteFile(filepath.Join(programs, name), []byte("#!/bin/sh\necho "+name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	system := run("go", "env", "GOOS") + "/" + run("go", "env", "GOARCH")
	wheel := run("python3", "wheel.py", "1.2.0~rc.1+3.gabc+dirty", system, programs, t.TempDir(), t.TempDir())
	run("python3", "-m", "venv", env)
	run(env+"/bin/pip", "install", "--no-index", "--no-compile", wheel)

	const script = "import importlib.metadata as m, windrow.testing; print(m.version('windrow-tasks'), *m.entry_points(group='kombu.serializers').names)"
	if got := run(env+"/bin/python", "-B", "-c", script) + " " + run(env+"/bin/windrowd"); got != "1.2.0rc1+3.gabc.dirty windrow windrowd" {
		t.Errorf("got %q", got)
	}
	if wheels, err := filepath.Glob(env + "/share/windrow/wheelhouse/*.whl"); err != nil || len(wheels) == 0 {
		t.Errorf("the wheelhouse has %q, %v", wheels, err)
	}
}
