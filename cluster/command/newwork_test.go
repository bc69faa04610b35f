package command

import "testing"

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
		"of a token":     {&Authorized{Command: &StartRun{}}, true},
		"a cancel":       {&ControlRun{}, false},
	} {
		if got := IsNewWork(tc.cmd); got != tc.want {
			t.Errorf("%s: new work %v, want %v", name, got, tc.want)
		}
	}
}
