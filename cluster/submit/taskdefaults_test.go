package submit

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestCheckTaskDefaults(t *testing.T) {
	var l Limits
	l.defaults()
	for _, c := range []struct{ params, defaults, want string }{
		{`{"type":"object"}`, `{"queue":"a","stdin":"raw"}`, ``},
		{`null`, `null`, ``},
		{`{"type":"x"}`, ``, `task "send": params: the schema is not valid: params.type`},
		{``, `{"queu":"a"}`, `did you mean "queue"`},
		{``, `{"priority":10}`, `priority: must be a whole number from 0 to 9`},
		{``, `{"queue":"-"}`, `queue: not a valid queue name`},
		{``, `{"timeout":"48h"}`, `timeout: must be more than 0 and at most 24h`},
		{``, `{"soft_timeout":"10m"}`, `soft_timeout`},
		{``, `{"input":1}`, `input: has no default`},
		{``, `{"unique_key":"a"}`, `unique_key: has no default`},
		{``, `{"labels":{"":"a"}}`, `labels`},
		{``, `[]`, `must be options`},
	} {
		err := checkTaskDefaults(&wire.ModuleTask{Name: "send", Params: []byte(c.params), Defaults: []byte(c.defaults)}, &l)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %s: got %v, want %s", c.params, c.defaults, err, c.want)
		}
	}
}

func TestTaskDefaults_memoryOfPython(t *testing.T) {
	for _, c := range []struct {
		defaults   string
		most, want int64
	}{{"", 2 << 30, 512 << 20}, {`{"queue":"a"}`, 2 << 30, 512 << 20}, {`{"memory":"8MiB"}`, 2 << 30, 8 << 20}, {"", 100 << 20, 100 << 20}} {
		d, err := parseTaskDefaults(&wire.ModuleTask{Defaults: []byte(c.defaults)}, "python", &Limits{Memory: c.most})
		if err != nil || int64(*d.defaults.Memory) != c.want {
			t.Errorf("%+v: got %+v, %v", c, d, err)
		}
	}
}

// TestTaskDefaultsCache_isBounded removes the entries that were not used for the longest time.
func TestTaskDefaultsCache_isBounded(t *testing.T) {
	var m taskDefaultsCache
	for i := range 100 {
		m.put(taskDefaultsKey{"n", fmt.Sprint(i), 1, "t"}, nil, taskDefaultsCacheCost/10)
		m.get(taskDefaultsKey{"n", "0", 1, "t"})
	}
	if len(m.by) != 10 || m.order.Len() != 10 || m.cost > taskDefaultsCacheCost {
		t.Errorf("%d, %d, %d", len(m.by), m.order.Len(), m.cost)
	}
	if _, ok := m.get(taskDefaultsKey{"n", "0", 1, "t"}); !ok {
		t.Error("the one in use is gone")
	}
	if _, ok := m.get(taskDefaultsKey{"n", "50", 1, "t"}); ok {
		t.Error("one not in use is there")
	}
}

// A task without a schema and defaults costs no allocations of its own.
func TestFindTaskDefaults_isCached(t *testing.T) {
	_, s := newTestCluster(t)
	ask := func() {
		if m, err := s.findTaskDefaults(scope{namespace: "default"}, "etl", "load", 0); m != nil || err != nil {
			t.Fatal(m, err)
		}
	}
	ask()
	if n := testing.AllocsPerRun(100, ask); n > 1 { // the fake's own
		t.Errorf("%v allocations a call", n)
	}
}
