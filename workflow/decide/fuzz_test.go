package decide

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// FuzzMap checks that no map makes the leader use much more memory than the limits of its results.
func FuzzMap(f *testing.F) {
	text, many := `"`+strings.Repeat("x", 1<<20)+`"`, func(n int) string { return "[" + strings.Repeat("0,", n) + "0]" }
	f.Add(`{"map":{"over":[[` + text + `],` + many(500) + `],"mode":"product","do":{"task":"m.t"}}}`)
	f.Add(`{"map":{"over":{` + text + `:` + many(500) + `},"mode":"zip","do":{"task":"m.t"}}}`)
	f.Add(`{"map":{"over":` + many(400) + `,"do":{"workflow":{"name":"w","params":{"a":` + text + `,"b":"${item}"}}}}}`)
	f.Add(`{"map":{"over":"${lists.range(1000).map(i, lists.range(1000))}","mode":"concat","do":{"task":"m.t"}}}`)
	f.Fuzz(func(t *testing.T, rules string) {
		if json.Unmarshal([]byte(rules), &dag.NodeLogic{}) != nil || !strings.HasPrefix(rules, `{"map":{"over":`) {
			return // the leader has written them
		}
		peakmem.Check(t, 4*maxItemBytes, func() { _, _ = Node(t.Context(), ask(&world{}, rules), &Programs{}) })
	})
}
