package command

import (
	"reflect"
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

func TestIsNewWork_dependsOnCommand(t *testing.T) {
	for name, tc := range map[string]struct {
		cmd  Command
		want bool
	}{
		"a key":          {&Submit{}, false},
		"a task":         {&Submit{Calls: Calls{List: []Call{{}}}}, true},
		"a canvas":       {&Submit{Runs: []NewRun{{}}}, true},
		"a workflow run": {&StartRun{}, true},
		"a tick":         {&Fire{}, true},
		"an asset event": {&RecordAssetEvent{}, true},
		"an answer":      {&Answer{}, true},
		"a schedule":     {&PutDocument{Kind: KindSchedule}, true},
		"a paused queue": {&PutDocument{Kind: KindQueue}, false},
		"a stop":         {&PutDocument{Kind: KindNamespace}, false},
		"a module stop":  {&PutDocument{Kind: KindModuleStop}, false},
		"a backfill":     {&PutDocument{Kind: KindBackfill}, true},
		"its pause":      {&PutDocument{Kind: KindBackfill, IfVersion: 1}, false},
		"a result":       {&Complete{}, false},
		"a cancel":       {&ControlRun{}, false},
	} {
		if got := IsNewWork(tc.cmd); got != tc.want {
			t.Errorf("%s: new work %v, want %v", name, got, tc.want)
		}
	}
}

// Older servers would apply these commands differently.
func TestSince_newFieldsNeedNewServers(t *testing.T) {
	template := (&NewRun{Part: GraphPart{Specs: []queue.Spec{{CPUTimeout: 1}}}}).Append(nil)
	for name, tc := range map[string]struct {
		cmd  Command
		want uint32
	}{
		"a worker":         {&OpenSession{}, 1},
		"a bound worker":   {&OpenSession{Namespaces: []string{"batch"}}, 2},
		"a paused queue":   {&PutDocument{Kind: KindQueue}, 1},
		"a full name":      {&PutDocument{Kind: KindModule, Namespace: "default", Attributes: Attributes{FullNames: []string{"send_email"}}}, 2},
		"quotas":           {&PutDocument{Kind: KindNamespace}, 2},
		"a stopped module": {&PutDocument{Kind: KindModuleStop}, 2},
		"a deletion":       {&DeleteFinished{}, 2},
		"a schedule":       {&PutDocument{Attributes: Attributes{RunTemplate: (&NewRun{}).Append(nil)}}, 1},
		"a limited run":    {&PutDocument{Attributes: Attributes{RunTemplate: template}}, 2},
		"a limited tick":   {&PutDocument{Attributes: Attributes{NextTickRun: template}}, 2},
	} {
		if got := Since(tc.cmd); got != tc.want {
			t.Errorf("%s: version %d, want %d", name, got, tc.want)
		}
	}
}

// Older servers cannot decode a spec with a CPUTimeout, wherever it is.
func TestSince_findsEverySpec(t *testing.T) {
	found := 0
	for _, c := range blanks() {
		for _, s := range specsIn(reflect.ValueOf(c).Elem()) {
			found++
			before := Since(c)
			s.CPUTimeout = 1
			if now := Since(c); now < 2 || before > now {
				t.Errorf("%T with a CPUTimeout: version %d, want 2: add it to limitsCPU", c, now)
			}
			s.CPUTimeout = 0
		}
	}
	if found == 0 {
		t.Error("no command has a spec")
	}
}

// specsIn gives each list one item, sets each pointer, and returns all specs.
func specsIn(v reflect.Value) (all []*queue.Spec) {
	if s, ok := reflect.TypeAssert[*queue.Spec](v.Addr()); ok {
		return []*queue.Spec{s}
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			all = append(all, specsIn(v.Field(i))...)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return specsIn(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return specsIn(v.Index(0))
	default:
	}
	return all
}
