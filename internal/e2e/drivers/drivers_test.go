package drivers

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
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

	"github.com/windrow-dev/windrow/internal/testnode"
	"github.com/windrow-dev/windrow/internal/testnode/checkout"
	"github.com/windrow-dev/windrow/internal/testnode/docs"
	"github.com/windrow-dev/windrow/runtime/source/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	// startLimit is the longest time before the first test of a part.
	startLimit = 10 * time.Minute
	// testLimit is the time after which a test counts as hanging.
	testLimit = 30 * time.Second
)

// python returns the program that runs the suites directly.
func python() string { return os.Getenv("WINDROW_DRIVER_SUITES") }

// way says how a suite reaches its system.
type way string

const (
	directly  way = "directly"
	connected way = "through a connection"
	// overTCP tells what causes a difference. The sandbox is the same, but the driver logs in itself.
	overTCP way = "over tcp"
)

// TestDriverSuites prints the counts of each suite, and each test whose outcome differs. It fails if a
// connection causes a difference that has no known reason.
func TestDriverSuites(t *testing.T) {
	if python() == "" {
		t.Skip("run make driver-suites")
	}
	constraints := filepath.Join(checkout.Root(t), "scripts", "constraints.txt")
	t.Setenv("PIP_CONSTRAINT", constraints)
	t.Setenv("UV_CONSTRAINT", constraints)
	pins := fmt.Sprintf("%.8x", sha256.Sum256([]byte(docs.Read(t, constraints)+command(t, python(), "--version"))))
	node := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1")
	for _, s := range suites {
		t.Run(s.name, func(t *testing.T) {
			h := newHarness(t, &s, node.Client(), checkout.Shared(t, "drivers/packages-"+pins+"/"+s.name))
			want := h.run(t, directly, nil)
			got := h.run(t, connected, nil)
			t.Logf("%s: %s", directly, want)
			t.Logf("%s: %s", connected, got)
			if different := want.differences(got); len(different) > 0 {
				h.explain(t, different, want, got, h.run(t, overTCP, different))
			}
		})
	}
}

// result is a line of runner.py.
type result struct {
	Test, Outcome, Message string
	part                   string
}

func (r result) String() string {
	return strings.TrimSuffix(cmp.Or(r.Outcome, "did not run")+": "+strings.Join(strings.Fields(r.Message), " "), ": ")
}

// results contains the result of each test.
type results map[string]result

func (all results) String() string {
	count := map[string]int{}
	for _, r := range all {
		count[r.Outcome]++
	}
	return fmt.Sprintf("%d passed, %d failed, %d skipped", count["passed"], count["failed"], count["skipped"])
}

// differences returns the tests that have passed in only one of two runs.
func (all results) differences(other results) results {
	different := results{}
	for _, side := range []results{all, other} {
		for test, r := range side {
			if (all[test].Outcome == "passed") != (other[test].Outcome == "passed") {
				different[test] = r
			}
		}
	}
	return different
}

// reason explains the differences whose line matches a regular expression.
type reason struct{ pattern, text string }

// explain prints each difference with its cause.
func (h *harness) explain(t *testing.T, different, want, got, tcp results) {
	count := map[string]int{}
	for _, test := range slices.Sorted(maps.Keys(different)) {
		line := fmt.Sprintf("%s: %s %v; %s %v", test, directly, want[test], connected, got[test])
		known := slices.IndexFunc(h.reasons, func(r reason) bool { return regexp.MustCompile(r.pattern).MatchString(line) })
		cause := "the connection, without a known reason"
		switch {
		case (tcp[test].Outcome == "passed") == (got[test].Outcome == "passed"):
			cause = "the sandbox"
		case known >= 0:
			cause = "the connection: " + h.reasons[known].text
		default:
			t.Fail()
		}
		count[cause]++
		t.Logf("[%s] %s", cause, line)
	}
	for _, cause := range slices.Sorted(maps.Keys(count)) {
		t.Logf("%d differences because of %s", count[cause], cause)
	}
}

// harness runs one suite.
type harness struct {
	*suite
	client   *windrow.Client
	project  string   // folder with runner.py and the suite
	packages string   // folder with the packages for the ordinary Python
	matches  []string // of the suite's parts
}

// newHarness installs the packages of a suite, and uploads it as windrow push does. So the driver is the one that tasks get.
func newHarness(t *testing.T, s *suite, c *windrow.Client, cache string) *harness {
	h := &harness{suite: s, client: c, project: t.TempDir(), packages: filepath.Join(cache, "site")}
	source := os.DirFS(s.source.unpack(t))
	for _, pattern := range s.parts {
		matches, err := fs.Glob(source, pattern)
		must(t, err)
		h.matches = append(h.matches, matches...)
	}
	only := regexp.MustCompile(os.Getenv("WINDROW_DRIVER_PARTS"))
	h.matches = slices.DeleteFunc(h.matches, func(part string) bool { return !only.MatchString(part) })
	pack(t, filepath.Join(h.project, "suite.zip"), source, s.files)
	packages := append([]string{"pytest"}, s.packages...)
	for name, text := range map[string]string{
		"runner.py": docs.Read(t, "testdata/runner.py"), "requirements.txt": strings.Join(packages, "\n"), "imports.txt": strings.Join(s.imports, "\n"),
	} {
		must(t, os.WriteFile(filepath.Join(h.project, name), []byte(text), 0o600))
	}
	if _, err := os.Stat(h.packages); err != nil {
		command(t, append([]string{python(), "-m", "pip", "install", "--quiet", "--no-compile", "--target", h.packages}, packages...)...)
	}
	a, err := project.Build(t.Context(), h.project, project.Options{Entry: "runner", CacheDir: filepath.Join(cache, "push")})
	must(t, err)
	_, _, err = c.PushModule(t.Context(), "runner", bytes.NewReader(a.Bytes))
	must(t, err)
	return h
}

// job is the argument of runner.py.
type job struct {
	Report  int               `json:"report"` // port for the results
	Env     map[string]string `json:"env"`
	Prepare string            `json:"prepare"`
	Args    []string          `json:"args"`
	Only    []string          `json:"only"`
	Done    []string          `json:"done"`
}

// run runs all tests, or only some, against a fresh system.
func (h *harness) run(t *testing.T, how way, only results) results {
	all := results{}
	t.Run(string(how), func(t *testing.T) {
		s := h.start(t)
		listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		must(t, err)
		defer func() { _ = listener.Close() }()
		port := listener.Addr().(*net.TCPAddr).Port
		h.connect(t, how, s.connections, port)
		for _, part := range h.matches {
			j := job{Report: port, Env: s.env, Prepare: h.prepare, Args: slices.Concat(h.args, s.args, []string{part})}
			for test, r := range only {
				if r.part == part {
					j.Only = append(j.Only, test)
				}
			}
			for more := only == nil || len(j.Only) > 0; more; {
				var list []result
				list, more = collect(listener, part, h.launch(t, how, &j))
				for _, r := range list {
					all[r.Test], j.Done = r, append(j.Done, r.Test)
					if !strings.Contains(r.Test, "::") {
						t.Logf("%s: %v", r.Test, r) // outside of a test
					}
				}
			}
		}
	})
	return all
}

// connect creates the connections of a way, until the test ends.
func (h *harness) connect(t *testing.T, how way, connections map[string]windrow.ConnectionSettings, report int) {
	all := map[string]windrow.ConnectionSettings{"report": {Type: "tcp", Host: "127.0.0.1", Port: uint32(report)}}
	for name, settings := range connections {
		if all[name] = settings; how == overTCP && settings.Port != 0 {
			all[name] = windrow.ConnectionSettings{Type: "tcp", Host: "127.0.0.1", Port: settings.Port}
		}
	}
	for name, settings := range all {
		_, err := h.client.PutConnection(t.Context(), name, settings)
		must(t, err)
		t.Cleanup(func() { must(t, h.client.RemoveConnection(context.Background(), name)) })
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
		cmd.Env = append(os.Environ(), "PYTHONPATH="+h.packages+string(os.PathListSeparator)+filepath.Join(checkout.Root(t), "sdk", "python"),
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
	sent, err := h.client.Submit(t.Context(), windrow.Call{
		Task: "runner.run", Args: windrow.JSON([]*job{j}), Memory: new(wire.Size(512 << 20)), Timeout: new(wire.Duration(time.Hour)), MaxDeliveries: new(1),
	})
	must(t, err)
	id, task := sent.ID, &windrow.Task{}
	go func() {
		defer close(ended)
		if last, err := h.client.Wait(t.Context(), id); err == nil {
			task = last
		}
	}()
	return process{ended, func() string {
		_, _ = h.client.Revoke(t.Context(), id, true) // fails if it has ended
		<-ended
		var log bytes.Buffer
		if text, err := h.client.Logs(t.Context(), id, windrow.LogOptions{}); err == nil {
			_, _ = log.ReadFrom(text)
			_ = text.Close()
		}
		return fmt.Sprintf("%+v %s", task.Error, log.String()[max(0, log.Len()-lastBytes):])
	}}
}

// lastBytes limits the output of a job that explains its end.
const lastBytes = 600

// collect reads the results of a job. A test that hangs or ends the job has failed, and there can be more tests then.
func collect(listener *net.TCPListener, part string, p process) (list []result, more bool) {
	_ = listener.SetDeadline(time.Now().Add(startLimit))
	accepted := make(chan struct{})
	go func() {
		select {
		case <-p.ended: // it can have connected just before
			_ = listener.SetDeadline(time.Now().Add(time.Second))
		case <-accepted:
		}
	}()
	c, err := listener.Accept()
	close(accepted)
	if err != nil {
		return []result{{part, "failed", "it did not start: " + p.stop(), part}}, false
	}
	defer c.Close()
	running, progress := "", false
	for in, limit := json.NewDecoder(c), startLimit; ; limit = testLimit {
		_ = c.SetDeadline(time.Now().Add(limit))
		r := result{part: part}
		switch err := in.Decode(&r); {
		case errors.Is(err, os.ErrDeadlineExceeded):
			p.stop()
			return append(list, result{cmp.Or(running, part), "failed", "it hangs", part}), progress
		case err != nil || r.Outcome == "ended" && !slices.Contains([]string{"0", "1", "5"}, r.Message): // all passed, some failed, or there are none
			select {
			case <-p.ended:
			case <-time.After(testLimit):
			}
			return append(list, result{cmp.Or(running, part), "failed", "it has ended the run: " + p.stop(), part}), progress
		case r.Outcome == "ended":
			p.stop()
			return list, false
		case r.Outcome == "started":
			running, progress = r.Test, true
		default:
			list, running = append(list, r), ""
		}
	}
}
