package submit

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func TestMapRun(t *testing.T) {
	_, s := newTestCluster(t)
	id := queue.ID{5: 9, 6: 0x70, 8: 0x80, 11: 7}
	items := func(n int) (all []json.RawMessage) {
		for i := range n {
			all = append(all, fmt.Appendf(nil, `{"args":[%d]}`, i))
		}
		return all
	}
	parts, fits, failed, err := s.MapRun(t.Context(), parent(), []byte(`{"team":"a"}`),
		&MapRun{ID: id, Call: []byte(`{"task":"etl.load","priority":7}`), Items: items(3), MaxParallel: 2, Countdown: time.Second})
	if err != nil || failed != nil || !fits || len(parts) != 1 {
		t.Fatalf("%d parts, %v, %+v, %v", len(parts), fits, failed, err)
	}
	run := parts[0]
	n := run.Part.Nodes[0]
	if run.ID != id || run.Kind != "items" || n.Kind != workflow.Map || n.InputMode != workflow.InputCall || n.Size != 3 || n.Call.ConcurrencyLimit != 2 ||
		n.Call.Countdown != int64(time.Second) || run.Part.Specs[0].Priority != 7 || string(run.Part.Items[0].Values[2]) != `{"args":[2]}` {
		t.Errorf("%+v", run)
	}
	if want := `{"labels":{"team":"a"},"calls":["etl.load"]}`; string(run.Meta) != want {
		t.Errorf("the run keeps %s", run.Meta)
	}
	parts, fits, failed, err = s.MapRun(t.Context(), parent(), nil, &MapRun{ID: id, Call: []byte(`{"task":"etl.load"}`), Items: items(10_000)})
	count := 0
	for i := range parts {
		for _, x := range parts[i].Part.Items {
			count += len(x.Values)
		}
	}
	if err != nil || failed != nil || fits || count != 10_000 {
		t.Errorf("%d items in %d parts, %v, %+v, %v", count, len(parts), fits, failed, err)
	}
}

func TestMapRun_refusesWrongCalls(t *testing.T) {
	_, s := newTestCluster(t)
	for call, want := range map[string]string{
		`{"task":"nope"}`:                                      "task",
		`{"task":"etl.load","priority":12}`:                    "priority",
		`{"task":"etl.load","link":[{"task":"etl.main"}]}`:     "link",
		`{"task":"etl.load","concurrency_key":"k"}`:            "max_parallel",
		`{"task":"etl.load","countdown":"1s","queue":"a b/?"}`: "queue",
	} {
		_, _, failed, err := s.MapRun(t.Context(), parent(), nil, &MapRun{Call: []byte(call), Items: []json.RawMessage{[]byte("{}")}, MaxParallel: 1})
		if err != nil || failed == nil || !strings.Contains(failed.Message, want) {
			t.Errorf("%s: %+v, %v", call, failed, err)
		}
	}
}
