package suites

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// stepLimit is the time after which a test, or the start of a job, counts as hanging.
const stepLimit = 10 * time.Minute

// python returns the program that runs the suites directly.
func python() string { return os.Getenv("WINDROW_SUITES_PYTHON") }

// suite is the test suite of another project.
type suite struct {
	name     string
	archives []archive // the first one has the parts
	parts    []string  // patterns of files or folders; each match runs in a process or an attempt of its own
	packages []string  // tools/constraints.txt has their versions
	imports  []string  // modules that each part needs
	prepare  string    // names a function of runner.py
	args     []string  // for pytest
	leftOut  string    // regular expression for tests that do not run
	// unittest runs the parts without pytest, which would not ask their modules for their tests. They share a process or an attempt.
	unittest bool
	// inPackage adds the files to the installed packages, because the tests are modules of those.
	inPackage bool
	// start starts a fresh system, if the tests need one.
	start   func(*testing.T) *system
	reasons []reason
}

// system is what the tests of a suite connect to.
type system struct {
	env         map[string]string
	args        []string // for pytest
	connections map[string]wire.ConnectionSettings
}

// way says where a suite runs, and how it reaches its system.
type way string

const (
	directly  way = "directly"
	inSandbox way = "in a sandbox"
	// overTCP tells what causes a difference. The sandbox is the same, but the driver logs in itself.
	overTCP way = "over tcp"
)

// forEach runs a test for each suite, on one node.
func forEach(t *testing.T, suites []suite, test func(*testing.T, *harness)) {
	if python() == "" {
		t.Skip("run make package-suites or make driver-suites")
	}
	constraints := filepath.Join(checkout.Root(t), "tools", "constraints.txt")
	t.Setenv("PIP_CONSTRAINT", constraints)
	t.Setenv("UV_CONSTRAINT", constraints)
	node := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1")
	for _, s := range suites {
		t.Run(s.name, func(t *testing.T) { test(t, newHarness(t, &s, node.Client())) })
	}
}

// harness runs one suite.
type harness struct {
	*suite
	client  *windrow.Client
	project string   // folder with runner.py
	files   []byte   // the tests and their data. Each job receives them, because some are too large for an upload
	matches []string // of the suite's parts
}

// allOptional lets a suite continue after a test that needs something that the sandbox lacks.
const allOptional = `[tool.windrow]
optional-hosts = ["*"]
optional-programs = ["*"]
optional-packages = ["ctypes", "dbm", "os", "socket", "ssl"]
`

// newHarness uploads the runner as windrow push does. So the packages are those that tasks get.
func newHarness(t *testing.T, s *suite, c *windrow.Client) *harness {
	h := &harness{suite: s, client: c, project: t.TempDir(), files: pack(t, s.archives)}
	only := regexp.MustCompile(os.Getenv("WINDROW_SUITES_PARTS"))
	h.matches = slices.DeleteFunc(glob(t, s.archives[0].open(t), s.parts), func(part string) bool { return !only.MatchString(part) })
	for name, text := range map[string]string{
		"runner.py": docs.Read(t, "testdata/runner.py"), "requirements.txt": strings.Join(s.requirements(), "\n"), "imports.txt": strings.Join(s.imports, "\n"),
		"pyproject.toml": allOptional,
	} {
		must(t, os.WriteFile(filepath.Join(h.project, name), []byte(text), 0o600))
	}
	a, err := project.Build(t.Context(), h.project, project.Options{Entry: "runner", CacheDir: filepath.Join(cache(t, s.name), "push")})
	must(t, err)
	_, _, err = c.Modules.Push(t.Context(), "runner", bytes.NewReader(a.Bytes))
	must(t, err)
	return h
}

func (s *suite) requirements() []string { return append([]string{"pytest"}, s.packages...) }

// job is the argument of runner.py.
type job struct {
	Report    int               `json:"report"` // port that sends the files, and receives the results
	Size      int               `json:"size"`   // of the files
	Env       map[string]string `json:"env"`
	Prepare   string            `json:"prepare"`
	Unittest  bool              `json:"unittest"`
	InPackage bool              `json:"in_package"`
	Args      []string          `json:"args"`
	Cases     string            `json:"cases"` // limits the cases of each test function
	Parts     []string          `json:"parts"`
	LeftOut   string            `json:"left_out"`
	Only      []string          `json:"only"`
	Done      []string          `json:"done"`
}

// run runs all tests, or only some, against a fresh system.
func (h *harness) run(t *testing.T, how way, only results) results {
	all := results{}
	t.Run(string(how), func(t *testing.T) {
		s := &system{}
		if h.start != nil {
			s = h.start(t)
		}
		listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		must(t, err)
		defer func() { _ = listener.Close() }()
		port := listener.Addr().(*net.TCPAddr).Port
		h.connect(t, how, s.connections, port)
		for parts := range h.groups(only) {
			j := job{
				Report: port, Size: len(h.files), Env: s.env, Prepare: h.prepare, Unittest: h.unittest, InPackage: h.inPackage,
				Args: slices.Concat(h.args, s.args), Cases: os.Getenv("WINDROW_SUITES_CASES"),
				Parts: parts, LeftOut: h.leftOut, Only: slices.Collect(maps.Keys(only)),
			}
			for more := true; more; {
				more = h.collect(t, listener, &j, h.launch(t, how, &j), all)
			}
		}
	})
	return all
}

// groups returns the parts of each job. If only some tests must run, it leaves out the other parts.
func (h *harness) groups(only results) iter.Seq[[]string] {
	parts := h.matches
	if only != nil {
		parts = only.parts()
	}
	if h.unittest {
		return slices.Chunk(parts, len(parts)+1)
	}
	return slices.Chunk(parts, 1)
}

// connect creates the connections of a way, until the test ends.
func (h *harness) connect(t *testing.T, how way, connections map[string]wire.ConnectionSettings, report int) {
	all := map[string]wire.ConnectionSettings{"report": {Type: "tcp", Host: "127.0.0.1", Port: uint32(report)}}
	for name, settings := range connections {
		all[name] = settings
		if how == overTCP && settings.Port != 0 {
			all[name] = wire.ConnectionSettings{Type: "tcp", Host: "127.0.0.1", Port: settings.Port}
		}
	}
	for name, settings := range all {
		_, err := h.client.Connections.Put(t.Context(), name, settings)
		must(t, err)
		t.Cleanup(func() { must(t, h.client.Connections.Delete(context.Background(), name)) })
	}
}

// process is a job that runs.
type process struct {
	ended <-chan struct{}
	stop  func() (lastWords string)
}

// launch starts a job as a program or a task.
func (h *harness) launch(t *testing.T, how way, j *job) process {
	ended := make(chan struct{})
	if how == directly {
		var out bytes.Buffer
		cmd := exec.CommandContext(t.Context(), python(), filepath.Join(h.project, "runner.py"))
		packages := install(t, h.name, h.requirements()...)
		cmd.Env = append(os.Environ(), "PYTHONPATH="+packages+string(os.PathListSeparator)+filepath.Join(checkout.Root(t), "sdk", "python"),
			"TMPDIR="+t.TempDir(), "PYTHONDONTWRITEBYTECODE=")
		cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = bytes.NewReader(windrow.JSON(j)), &out, &out, time.Second
		must(t, cmd.Start())
		go func() {
			defer close(ended)
			_ = cmd.Wait()
		}()
		return process{ended, func() string {
			_ = cmd.Process.Kill()
			<-ended
			return out.String()[max(0, out.Len()-lastBytes):]
		}}
	}
	sent, err := h.client.Tasks.Submit(t.Context(), wire.Call{
		Task: "runner.run", Args: windrow.JSON([]*job{j}), Memory: new(wire.Size(2 << 30)), Timeout: new(wire.Duration(12 * time.Hour)), MaxDeliveries: new(1),
	})
	must(t, err)
	id, task := sent.ID, &wire.Task{}
	go func() {
		defer close(ended)
		if last, err := h.client.Tasks.Wait(t.Context(), id); err == nil {
			task = last
		}
	}()
	return process{ended, func() string {
		_, _ = h.client.Tasks.Revoke(t.Context(), id, true) // fails if it has ended
		<-ended
		var log bytes.Buffer
		if text, err := h.client.Tasks.Logs(t.Context(), id, windrow.LogOptions{}); err == nil {
			_, _ = log.ReadFrom(text)
			_ = text.Close()
		}
		return fmt.Sprintf("%+v %s", task.Error, log.String()[max(0, log.Len()-lastBytes):])
	}}
}

// lastBytes limits the output of a job that explains its end.
const lastBytes = 600

// collect adds the results of a job to all, and notes in the job what is done. A test that hangs or ends the job has
// failed, and there can be more tests then.
func (h *harness) collect(t *testing.T, listener *net.TCPListener, j *job, p process, all results) (more bool) {
	running := result{Test: j.Parts[0], Part: j.Parts[0]}
	fail := func(message string) {
		running.Outcome, running.Message = "failed", message
		all[running.Test] = running
		t.Logf("%s: %v", running.Test, running)
	}
	c, err := accept(listener, p)
	if err != nil {
		fail("it did not start: " + p.stop())
		return false
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(stepLimit))
	_, _ = c.Write(h.files) // the next read fails, too
	for in := json.NewDecoder(c); ; {
		_ = c.SetDeadline(time.Now().Add(stepLimit))
		var r result
		switch err := in.Decode(&r); {
		case errors.Is(err, os.ErrDeadlineExceeded):
			p.stop()
			fail("it hangs")
			return more
		case err != nil:
			select {
			case <-p.ended:
			case <-time.After(stepLimit):
			}
			fail("it has ended the run: " + p.stop())
			return more
		case r.Outcome == "ended":
			p.stop()
			return false
		case r.Outcome == "started":
			running, more, j.Done = r, true, append(j.Done, r.Test)
		case r.Outcome == "loaded": // so the part can continue in another job
			more, j.Done = false, slices.DeleteFunc(j.Done, func(name string) bool { return name == r.Part })
		case r.Outcome == "finished":
			j.Done = append(j.Done, r.Part)
			t.Logf("after %s: %v", r.Part, all)
		default:
			all[r.Test], running.Test = r, running.Part
		}
	}
}

// accept waits until a job has connected or ended.
func accept(listener *net.TCPListener, p process) (net.Conn, error) {
	_ = listener.SetDeadline(time.Now().Add(stepLimit))
	accepted := make(chan struct{})
	defer close(accepted)
	go func() {
		select {
		case <-p.ended: // it can have connected just before
			_ = listener.SetDeadline(time.Now().Add(time.Second))
		case <-accepted:
		}
	}()
	return listener.Accept()
}
