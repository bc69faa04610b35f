package expr

import (
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
)

// world holds the values for an example, in the form in which the docs page
// shows them.
type world struct {
	Params json.RawMessage
	Run    struct {
		ID, Workflow      string
		Version           uint64
		LogicalDate       time.Time `json:"logical_date"`
		DataIntervalStart time.Time `json:"data_interval_start"`
		DataIntervalEnd   time.Time `json:"data_interval_end"`
	}
	Tasks map[string]struct {
		State         string
		Result, Error json.RawMessage
	}
	Vars  map[string]json.RawMessage
	Item  json.RawMessage
	Index int
}

func (w *world) values() *Values {
	v := &Values{
		Params: w.Params,
		Run: Run{ID: w.Run.ID, Workflow: w.Run.Workflow, State: "running", Version: w.Run.Version, LogicalDate: w.Run.LogicalDate,
			DataIntervalStart: w.Run.DataIntervalStart, DataIntervalEnd: w.Run.DataIntervalEnd},
		Node:   func(n string) (string, []byte, error) { return w.Tasks[n].State, w.Tasks[n].Error, nil },
		Result: func(n string) ([]byte, error) { return w.Tasks[n].Result, nil },
		Var:    func(n string) ([]byte, error) { return w.Vars[n], nil },
	}
	return v.At(w.Item, w.Index)
}

var fence = regexp.MustCompile("(?ms)^```(.+?)\n(.*?)^```$")

// TestDocs_haveCorrectResults checks that every example on the docs page returns the documented
// result.
func TestDocs_haveCorrectResults(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/expressions.md")
	if err != nil {
		t.Fatal(err)
	}
	var w world
	tried := 0
	for _, block := range fence.FindAllStringSubmatch(string(page), -1) {
		if block[1] == "json values" {
			if err := json.Unmarshal([]byte(block[2]), &w); err != nil {
				t.Fatal(err)
			}
		}
		if block[1] != "cel" && block[1] != "js" {
			continue
		}
		for line := range strings.Lines(block[2]) {
			i := strings.LastIndex(line, " // ")
			if i < 0 {
				t.Errorf("%q says not what it gives", line)
				continue
			}
			tried++
			example(t, &w, block[1] == "js", strings.TrimSpace(line[:i]), strings.TrimSpace(line[i+4:]))
		}
	}
	if tried < 50 {
		t.Errorf("only %d examples were found", tried)
	}
}

func example(t *testing.T, w *world, template bool, text, want string) {
	t.Helper()
	var got []byte
	var err error
	scope := Scope{Mapped: true}
	if template {
		var read *Template
		if read, err = ParseTemplate([]byte(text), scope); err == nil {
			got, err = read.Eval(t.Context(), w.values())
		}
	} else {
		var read *Expr
		if read, err = ParseExpr(text, scope); err == nil {
			got, err = read.Eval(t.Context(), w.values())
		}
	}
	if reason, fails := strings.CutPrefix(want, "error: "); fails {
		if err == nil || !IsFault(err) || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s\n gives %s, %v\n  want %s", text, got, err, want)
		}
		return
	}
	if err != nil || !same(t, got, want) {
		t.Errorf("%s\n gives %s, %v\n  want %s", text, got, err, want)
	}
}

// same compares JSON values, ignoring white space and the order of keys. 5 and
// 5.0 differ.
func same(t *testing.T, got []byte, want string) bool {
	t.Helper()
	read := func(text string) (v any) {
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if err := d.Decode(&v); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		return v
	}
	return reflect.DeepEqual(read(string(got)), read(want))
}
