package submit

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// mailModule has tasks with full names, as those of Celery have.
func mailModule(digest string, fullNames ...string) *wire.Module {
	m := moduleWith(digest, nil, nil)
	m.Name = "mail"
	for _, name := range fullNames {
		m.Tasks = append(m.Tasks, wire.ModuleTask{Name: name, FullName: true, Defaults: json.RawMessage(`{"queue":"mail"}`)})
	}
	return m
}

func TestFindTask(t *testing.T) {
	c, s := newTestCluster(t)
	if _, err := upload(t, c, s, mailModule("1", "send_email", "shop.tasks.add")); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"send_email":      "mail send_email send_email",
		"mail.send_email": "mail send_email send_email",
		"shop.tasks.add":  "mail shop.tasks.add shop.tasks.add",
		"etl.load":        "etl load etl.load",
		"etl":             "etl main etl.main",
		"mail":            "mail main mail.main",
		"send_emails":     "is neither the full name of a task",
		"shop.tasks.sub":  "shop tasks.sub shop.tasks.sub", // refused by the state machine
		"Shop":            "is not the full name of a task",
	} {
		b := s.newSubmission(scope{namespace: "default"})
		err := b.add(t.Context(), &wire.Call{Task: name})
		if err != nil {
			if e := permanentError(err); !strings.Contains(err.Error(), want) && (e == nil || e.Code != want) {
				t.Errorf("%s: got %v, want %s", name, err, want)
			}
			continue
		}
		spec := &b.calls.Specs[0]
		if got := spec.Module + " " + spec.Task + " " + spec.Name(); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
		if mail := spec.Queue == "mail"; mail != spec.FullName {
			t.Errorf("%s: queue %s", name, spec.Queue)
		}
	}
}

// The state machine sets the name for the version that runs.
func TestFullName_belongsToOneModule(t *testing.T) {
	c, s := newTestCluster(t)
	if _, err := upload(t, c, s, mailModule("1", "send_email")); err != nil {
		t.Fatal(err)
	}
	put := func(name, digest string, tasks ...string) command.Result {
		t.Helper()
		m := mailModule(digest, tasks...)
		m.Name = name
		checked, err := s.Module(t.Context(), "default", m)
		if err != nil {
			t.Fatal(err)
		}
		var r command.Result
		for cmd, err := range checked.Commands() {
			if err != nil {
				t.Fatal(err)
			}
			if r, err = c.apply(cmd); err != nil {
				t.Fatal(err)
			}
		}
		return r
	}
	if r := put("shop", "2", "send_email"); r.Code != command.CodeNameTaken || !strings.Contains(r.Detail, `"send_email" already calls a task of module mail`) {
		t.Errorf("another module with the name: %+v", r)
	}
	if r := put("mail", "3", "send_letter"); r.Code != command.OK {
		t.Errorf("a version without the name: %+v", r)
	}
	if r := put("shop", "4", "send_email"); r.Code != command.OK {
		t.Errorf("the free name: %+v", r)
	}
	b := s.newSubmission(scope{namespace: "default"})
	if err := b.add(t.Context(), &wire.Call{Task: "send_email"}); err != nil {
		t.Fatal(err)
	}
	b.calls.Specs[0].FullName = false
	c.do(&command.Submit{Namespace: "default", Calls: b.calls})
	if v, ok := c.Task(b.calls.List[0].ID); !ok || v.Spec.Module != "shop" || v.Spec.Name() != "send_email" || !v.Spec.IsNamed("send_email") || !v.Spec.IsNamed("shop") || v.Spec.IsNamed("mail") {
		t.Errorf("the task is %+v", v.Spec)
	}
}

func TestSpec_isNamed(t *testing.T) {
	s := queue.Spec{Module: "etl", Task: "a.b"}
	for name, want := range map[string]bool{"etl": true, "etl.": true, "etl.a.b": true, "etl.a": false, "a.b": false, "et": false} {
		if s.IsNamed(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
}

// TestQualifyDefinition_findsEveryCall verifies that a module's workflows and
// schedules can name its own tasks everywhere.
func TestQualifyDefinition_findsEveryCall(t *testing.T) {
	var w wire.WorkflowDefinition
	var s, canvas wire.ScheduleDefinition
	const call = `{"task":".t","link":[{"chain":[{"task":".t"}]}]}`
	for into, text := range map[any]string{
		&w: `{"schedule":{"next":CALL},"on_success":[CALL],"on_failure":[CALL],"on_deadline":[CALL],"defaults":{"link_error":[CALL]},"groups":{"g":{"link":[CALL]}},
			"tasks":{"a":CALL,"b":{"map":{"over":[1],"do":CALL}},"c":{"branch":CALL},"d":{"short_circuit":CALL},"e":{"sensor":{"poll":CALL}},"f":{"loop":{"do":CALL,"until":"true","max":1}}}}`,
		&s:      `{"next":CALL,"task":".t"}`,
		&canvas: `{"every":"1s","canvas":{"chord":{"header":[CALL],"body":CALL}}}`,
	} {
		text = strings.ReplaceAll(text, "CALL", call)
		if err := json.Unmarshal([]byte(text), into); err != nil {
			t.Fatal(err)
		}
		changeCalls(into, qualifier("m"))
		got, err := json.Marshal(into)
		if err != nil {
			t.Fatal(err)
		}
		if n, want := strings.Count(string(got), `"m.t"`), strings.Count(text, `".t"`); n != want {
			t.Errorf("%d of %d tasks are qualified: %s", n, want, got)
		}
	}
}
