package submit

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

func moduleWith(digest string, workflows, schedules map[string]string) *wire.Module {
	m := &wire.Module{Name: "shop", Digest: digest, Kind: "reactor", Tasks: []wire.ModuleTask{{Name: "main"}}}
	for name, text := range workflows {
		m.Workflows = append(m.Workflows, wire.ModuleWorkflow{Name: name, Definition: []byte(text)})
	}
	for name, text := range schedules {
		m.Schedules = append(m.Schedules, wire.ModuleWorkflow{Name: name, Definition: []byte(text)})
	}
	return m
}

// upload applies the commands of an upload and returns them.
func upload(t *testing.T, c *testCluster, s *Submitter, info *wire.Module) (all []command.Command, err error) {
	t.Helper()
	m, err := s.Module(t.Context(), "default", info)
	if err != nil {
		return nil, err
	}
	for cmd, err := range m.Commands() {
		if err != nil {
			return all, err
		}
		c.do(cmd)
		all = append(all, cmd)
	}
	return all, nil
}

func (c *testCluster) has(kind, name string) bool {
	_, ok := c.Document(kind, "default", name, 0)
	return ok
}

func TestModule_uploadIsOneCommand(t *testing.T) {
	c, s := newTestCluster(t)
	const graph = `"tasks":{"a":{"task":".main"}}`
	for _, step := range []struct {
		workflows, schedules map[string]string
		want                 string // command
		exist                string // "workflows | schedules"
	}{
		{nil, nil, "*command.PutDocument", "|"},
		{map[string]string{"w": `{"schedule":"@daily",` + graph + `}`, "x": "{" + graph + "}"},
			map[string]string{"s": `{"every":"1m","task":".main"}`, "r": `{"every":"1m","workflow":"x"}`}, "*command.PutModule", "w x | w s r"},
		{map[string]string{"w": "{" + graph + "}"}, map[string]string{"s": `{"every":"1m","task":".main"}`}, "*command.PutModule", "w | s"},
		{nil, nil, "*command.PutModule", "|"},
	} {
		digest := fmt.Sprint("sha256:", len(step.workflows), len(step.schedules), step.want)
		got, err := upload(t, c, s, moduleWith(digest, step.workflows, step.schedules))
		if err != nil || len(got) != 1 || fmt.Sprintf("%T", got[0]) != step.want {
			t.Fatalf("%v: got %T, %v, want one %s", step, got, err, step.want)
		}
		workflows, schedules, _ := strings.Cut(step.exist, "|")
		for _, name := range []string{"w", "x", "s", "r"} {
			if c.has(command.KindWorkflow, name) != strings.Contains(workflows, name) || c.has(command.KindSchedule, name) != strings.Contains(schedules, name) {
				t.Errorf("after %v, %s is wrong: workflow %v, schedule %v", step, name, c.has(command.KindWorkflow, name), c.has(command.KindSchedule, name))
			}
		}
	}
}

// After an upgrade, the SDK can read other options from the same files.
func TestModule_sameScriptWithOtherTasks(t *testing.T) {
	c, s := newTestCluster(t)
	for i, step := range []struct {
		capability string
		want       uint32
	}{{"connection:a", 1}, {"connection:a", 1}, {"connection:b", 2}} {
		m := moduleWith("sha256:1", nil, nil)
		m.Kind, m.Tasks[0].Capabilities = KindScript, []string{step.capability}
		if _, err := upload(t, c, s, m); err != nil {
			t.Fatal(err)
		}
		if d, _ := c.Document(command.KindModule, "default", "shop", 0); d.Version != step.want {
			t.Errorf("upload %d: version %d, want %d", i, d.Version, step.want)
		}
	}
}

// A manifest of any size is either accepted or refused early; never does the log refuse it.
func TestModule_largestManifest(t *testing.T) {
	task := `{"task":".main","kwargs":{"a":"` + strings.Repeat("x", 50_000) + `"}}`
	fits, refused := 0, 0
	for _, n := range []int{3, 9, 10, 11, 90} {
		for _, kind := range []string{"workflows", "schedules"} {
			c, s := newTestCluster(t)
			workflows, schedules := map[string]string{}, map[string]string{}
			for i := range n {
				if kind == "workflows" {
					workflows[fmt.Sprint("w", i)] = `{"tasks":{"a":` + task + `,"b":` + task + `}}`
				} else {
					schedules[fmt.Sprint("s", i)] = `{"every":"1m",` + task[1:]
				}
			}
			_, err := upload(t, c, s, moduleWith("sha256:1", workflows, schedules))
			var e *refusal.Error
			switch {
			case err == nil:
				fits++
			case errors.As(err, &e) && e.Code == wire.CodeTooLarge && !c.has(command.KindModule, "shop"):
				refused++
			default:
				t.Errorf("%d %s: %v", n, kind, err)
			}
		}
	}
	if fits == 0 || refused == 0 {
		t.Errorf("%d manifests fit, %d are refused", fits, refused)
	}
}

func TestModule_refusesWrongManifests(t *testing.T) {
	c, s := newTestCluster(t)
	const flow = `{"schedule":"@daily","tasks":{"a":{"task":".main"}}}`
	c.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "taken", Digest: "1", Body: []byte("{}"), Workflow: &command.WorkflowOptions{Plan: NewRunID()},
		Graph: &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", queue.Builtin, "node")}, Nodes: []command.GraphNode{{Node: workflow.Node{Name: "a", From: workflow.NoNode}}}}})
	for _, x := range []struct {
		workflows, schedules map[string]string
		code, want           string
	}{
		{map[string]string{"w": `{"tasks":{"a":{"task":".none"}}}`}, nil, wire.CodeInvalidModule, `workflow "w": tasks.a.task: the module has no task none`},
		{map[string]string{"w": flow}, map[string]string{"w": `{"every":"1m","task":".main"}`}, wire.CodeInvalidModule, `schedule "w": name: used by the schedule of a workflow`},
		{map[string]string{"taken": flow}, nil, wire.CodeNameTaken, "does not belong to module shop"},
		{nil, map[string]string{"s": `{"every":"1m","workflow":"none"}`}, wire.CodeInvalidModule, `schedule "s": no workflow "none"`},
		{map[string]string{"w": `{"params":{"type":"object","required":["n"]},"tasks":{"a":{"task":".main"}}}`},
			map[string]string{"s": `{"every":"1m","workflow":"w"}`}, wire.CodeInvalidModule, `schedule "s": params.n`},
	} {
		_, err := s.Module(t.Context(), "default", moduleWith("sha256:1", x.workflows, x.schedules))
		var e *refusal.Error
		if !errors.As(err, &e) || e.Code != x.code || !strings.Contains(e.Detail, x.want) {
			t.Errorf("got %v, want %s: %s", err, x.code, x.want)
		}
	}
}

// Two uploads are checked before either is applied.
func TestModule_cannotTakeANameThatWasFreeWhenItWasChecked(t *testing.T) {
	workflows := map[string]string{"x": `{"tasks":{"a":{"task":".main"}}}`}
	scheduled := map[string]string{"x": `{"schedule":"@daily","tasks":{"a":{"task":".main"}}}`}
	schedules := map[string]string{"x": `{"every":"1m","task":".main"}`}
	for name, x := range map[string]struct{ early, late *wire.Module }{
		"workflow":               {moduleWith("sha256:1", workflows, nil), moduleWith("sha256:2", workflows, nil)},
		"schedule":               {moduleWith("sha256:1", nil, schedules), moduleWith("sha256:2", nil, schedules)},
		"schedule of a workflow": {moduleWith("sha256:1", nil, schedules), moduleWith("sha256:2", scheduled, nil)},
	} {
		c, s := newTestCluster(t)
		x.late.Name = "late"
		late, err := s.Module(t.Context(), "default", x.late)
		if err == nil {
			_, err = upload(t, c, s, x.early)
		}
		if err != nil {
			t.Fatal(name, err)
		}
		for cmd, err := range late.Commands() {
			if err != nil {
				t.Fatal(name, err)
			}
			if r, err := c.apply(cmd); err != nil || r.Code != command.CodeConflict || !late.Outdated() {
				t.Errorf("%s: %+v, %v; outdated: %t", name, r, err, late.Outdated())
			}
		}
		if _, err := s.Module(t.Context(), "default", x.late); err == nil || refusal.Of(err).Code != wire.CodeNameTaken {
			t.Errorf("%s, checked again: %v", name, err)
		}
	}
}

func TestModule_brokenDAGFilesKeepTheirLastGoodVersion(t *testing.T) {
	c, s := newTestCluster(t)
	const good = `{"schedule":"@daily","on_failure":[{"task":".main"}],"tasks":{"a":{"task":".main"},"b":{"map":{"over":[1],"do":{"task":".main"}}}}}`
	const cycle, pool = `{"tasks":{"a":{"task":".main","after":["a"]}}}`, `{"tasks":{"a":{"task":".main","pool":"none"}}}`
	for i, step := range []struct {
		digest    string
		workflows map[string]string // each in a file with its name
		broken    string            // a file that cannot be imported
		want      string            // the version, the workflows with their kept versions, and the errors with what they keep
	}{
		{"1", map[string]string{"a": good, "b": good, "c": cycle}, "", "1 a:0 b:0 | c[]"},
		{"2", map[string]string{"b": pool, "c": good}, "a", "2 a:1 b:1 c:0 | a[a] b[b]"},
		{"2", map[string]string{"b": pool, "c": good}, "a", "2 a:1 b:1 c:0 | a[a] b[b]"},
		{"3", nil, "a", "3 a:1 | a[a]"},
		{"3", map[string]string{"a": good}, "", "4 a:0 |"}, // a variable has repaired it
	} {
		m := moduleWith("sha256:"+step.digest, step.workflows, nil)
		m.Kind, m.Import = KindScript, &wire.ModuleImport{ID: fmt.Sprint(i)}
		slices.SortFunc(m.Workflows, func(a, b wire.ModuleWorkflow) int { return strings.Compare(a.Name, b.Name) })
		for i := range m.Workflows {
			m.Workflows[i].File = m.Workflows[i].Name
		}
		if step.broken != "" {
			m.ImportErrors = []wire.ImportError{{File: step.broken}}
		}
		if step.workflows == nil {
			m.Tasks = nil
		}
		if _, err := upload(t, c, s, m); err != nil {
			t.Fatal(err)
		}
		d, _ := c.Document(command.KindModule, "default", "shop", 0)
		stored, _ := ReadModule(&d)
		var got []string
		for _, w := range stored.Workflows {
			got = append(got, fmt.Sprint(w.Name, ":", w.ModuleVersion))
			d, _ := c.Document(command.KindWorkflow, "default", w.Name, 0)
			text, _ := storedDefinition(&d)
			if pins := strings.Count(string(text), `"version":1`); pins != 3*int(w.ModuleVersion) || !c.has(command.KindSchedule, w.Name) {
				t.Errorf("upload %d: %s has no schedule, or wrong versions: %s", i, w.Name, text)
			}
		}
		slices.Sort(got)
		got = append(got, "|")
		for _, e := range stored.ImportErrors {
			got = append(got, fmt.Sprint(e.File, e.Kept))
		}
		if got := fmt.Sprint(d.Version, " ", strings.Join(got, " ")); got != step.want {
			t.Errorf("upload %d: got %s, want %s", i, got, step.want)
		}
	}
}

func TestModule_largeDAGFolderFits(t *testing.T) {
	c, s := newTestCluster(t)
	steps, workflows := []string{`"step0":{"task":".main"}`}, map[string]string{}
	for i := range 8 {
		steps = append(steps, fmt.Sprintf(`"step%d":{"task":".main","timeout":"max","retry":{"max":2,"backoff":"5m","factor":1},"after":["step%d"],`+
			`"link_error":[{"task":".main"}]}`, i+1, i))
	}
	for i := range 600 {
		workflows[fmt.Sprint("load_sales_", i)] = `{"schedule":"@daily","tasks":{` + strings.Join(steps, ",") + `}}`
	}
	if _, err := upload(t, c, s, moduleWith("sha256:1", workflows, nil)); err != nil {
		t.Error(err)
	}
}

func TestModule_thousandWorkflows(t *testing.T) {
	c, s := newTestCluster(t)
	m := moduleWith("sha256:1", nil, nil)
	for i := range 1000 {
		var steps []string
		for n := range 5 {
			task := fmt.Sprintf("daily_sales_report_%d.load_table_%d", i, n)
			m.Tasks = append(m.Tasks, wire.ModuleTask{Name: task, Description: strings.Repeat("Loads a table. ", 10), Capabilities: []string{"connection:*"}})
			steps = append(steps, fmt.Sprintf(`"step%d":{"task":".%s"}`, n, task))
		}
		definition := fmt.Appendf(nil, `{"schedule":"@daily","tasks":{%s}}`, strings.Join(steps, ","))
		m.Workflows = append(m.Workflows, wire.ModuleWorkflow{Name: fmt.Sprint("w", i), Definition: definition})
	}
	if _, err := upload(t, c, s, m); err != nil {
		t.Fatal(err)
	}
	d, _ := c.Document(command.KindModule, "default", "shop", 0)
	stored, err := ReadModule(&d)
	if err != nil || len(stored.Tasks) != len(m.Tasks) || !c.has(command.KindWorkflow, "w999") || !c.has(command.KindSchedule, "w999") {
		t.Errorf("the module has %d tasks, or its last workflow is missing: %v", len(stored.Tasks), err)
	}
}
