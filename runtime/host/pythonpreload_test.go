package host

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/source"
)

// pythonModule returns a module with the entry job, from the texts of its files.
func pythonModule(t *testing.T, warmUp string, texts map[string]string) Module {
	t.Helper()
	dir, files := t.TempDir(), map[string]string{}
	for name, text := range texts {
		files[name] = filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(files[name], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return sourceModule(t, source.Manifest{Language: "python", Entry: "job", WarmUp: warmUp}, files)
}

func TestPythonWarmUp_runsOnceAtTheUpload(t *testing.T) {
	h := newLanguageHost(t)
	files := map[string]string{
		"job.py":    "from windrow import task\ncalls = []\n@task\ndef count(): return len(calls)\n",
		"warm.py":   "import job\ndef up(): job.calls.append(1)\nasync def later(): up()\ndef fails(): 1 / 0\n",
		"broken.py": "import nowhere\n",
		"catches.py": `import contextlib, socket, windrow
def secret():
    with contextlib.suppress(Exception): windrow.secret("key")
def connect():
    with contextlib.suppress(Exception): socket.create_connection(("example.com", 80))
`,
	}
	for _, name := range []string{"warm:up", "warm:later"} {
		m := pythonModule(t, name, files)
		for range 2 {
			if o := run(t, h, call(m, "count", `{}`)); string(o.Result) != "1" {
				t.Errorf("%s: got %s %+v, want one call", name, o.Result, o.Error)
			}
		}
	}
	for name, want := range map[string]string{
		"warm:fails":      "ZeroDivisionError",
		"warm:down":       "cannot find the warm-up function warm:down",
		"cold:up":         "cannot find the warm-up function cold:up",
		"catches:secret":  "tried to use the cluster",
		"catches:connect": "tried to connect",
		"warm:job":        "is not a function",
		"broken:up":       `File "broken.py", line 1`,
	} {
		if err := h.Compile(t.Context(), pythonModule(t, name, files)); !IsModuleFault(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

func TestPythonWarmUp_leavesRandomNumbersAndLocksUsable(t *testing.T) {
	h := newLanguageHost(t)
	m := pythonModule(t, "job:up", map[string]string{"job.py": `import asyncio, random
from windrow import task
lock = asyncio.Lock()
async def hold():
    async with lock: await asyncio.sleep(0)
async def up():
    state = random.getstate()
    random.seed(1)
    random.setstate(state)
    await asyncio.gather(hold(), hold())
@task
async def draw():
    await asyncio.gather(hold(), hold())
    return random.random()
`})
	first, second := run(t, h, call(m, "draw", `{}`)), run(t, h, call(m, "draw", `{}`))
	if !first.OK || string(first.Result) == string(second.Result) {
		t.Errorf("got %s and %s: %+v", first.Result, second.Result, first.Error)
	}
}

// The test's package stands in for SQLAlchemy, whose mappers remember a failed configuration.
func TestPythonPreload_changesNoResultAndFailsNoUpload(t *testing.T) {
	h := newLanguageHost(t)
	const job = `import random, sys
import sqlalchemy.orm
from windrow import task
random.seed(1)
compiled = []
@task
def look():
    sys.addaudithook(lambda event, _: event == "compile" and compiled.append(1))
    import late
    return [sqlalchemy.orm.touched, random.randrange(1000), len(compiled)]
`
	for _, c := range []struct{ name, body, want string }{
		{"success", "random.random()", "[true,137,0]"},
		{"exception", "raise ValueError", "[false,137,1]"},
		{"abort", "os.abort()", "[false,137,1]"},
		{"invalid address", "import ctypes; ctypes.memset(1 << 30, 0, 1)", "[false,137,1]"},
	} {
		orm := "import os, random\ntouched = False\nclass Mapper: pass\ndef configure_mappers():\n    global touched\n    touched = True\n    " + c.body
		m := pythonModule(t, "", map[string]string{"job.py": job, "late.py": "", "sqlalchemy/__init__.py": "", "sqlalchemy/orm.py": orm})
		if o := run(t, h, call(m, "look", `{}`)); string(o.Result) != c.want {
			t.Errorf("%s: got %s %+v, want %s", c.name, o.Result, o.Error, c.want)
		}
	}
}
