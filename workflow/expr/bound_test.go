package expr

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

func repeated(s string, n int) string { return strings.TrimSuffix(strings.Repeat(s+",", n), ",") }

// TestEval_endsExpensiveExpressions checks that expressions which would take hours or all memory end
// soon, with a Fault or a value.
func TestEval_endsExpensiveExpressions(t *testing.T) {
	params := []byte(`{"big":"` + strings.Repeat("a", 1<<20) + `","numbers":[` + repeated("1", 10_000) +
		`],"lists":[` + repeated("[1,2,3]", 10_000) + `]}`)
	doubled, grown, nested := `[1,1]`, `"aaaaaaaaaaaaaaaa"`, `[1]`
	for i := range 40 {
		doubled = fmt.Sprintf("cel.bind(x%d, %s, x%d + x%d)", i, doubled, i, i)
		grown = fmt.Sprintf("cel.bind(x%d, %s, x%d + x%d)", i, grown, i, i)
		nested = fmt.Sprintf("cel.bind(x%d, %s, [x%d, x%d])", i, nested, i, i)
	}
	for _, text := range []string{
		`params.numbers.map(x, params.numbers.map(y, x + y))`,
		`params.numbers.exists(x, params.numbers.exists(y, x + y < 0))`,
		`params.big.matches("(a*)*b")`,
		`params.big.matches("a{1000}{1000}")`,
		`params.big.matches(params.big)`,
		`params.big.replace("a", params.big)`,
		`params.big.replace("", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")`,
		`params.big.indexOf(params.big.substring(500000) + "b")`,
		`params.big.lastIndexOf("b" + params.big.substring(500000))`,
		`params.big.split("").size()`,
		`params.big.split("").distinct().size()`,
		`params.numbers.map(x, params.big).size()`,
		`params.numbers.map(x, params.big).join().size()`,
		`params.numbers.map(x, "").join(params.big).size()`,
		`params.numbers.map(x, params.big)`,
		`params.lists == params.lists && params.lists.all(x, params.lists == params.lists)`,
		`params.lists.all(x, x in params.lists)`,
		`params.lists.distinct().size()`,
		`sets.contains(params.lists, params.lists + [[4]])`,
		`sets.equivalent(params.numbers, params.numbers + [4])`,
		`params.numbers.sort().size()`,
		`params.lists.flatten().size()`,
		`params.numbers.all(x, params.numbers.sort().size() > 0)`,
		`lists.range(1000000000000)`,
		`lists.range(100000).map(x, lists.range(100000)).size()`,
		`lists.range(100000).map(x, lists.range(100000))`,
		`"%.1000000000f".format([1.0])`,
		`"%1000000000d".format([1])`,
		`"%s".format([params.big])`,
		doubled, grown, nested, nested + " == " + nested,
		`regex.replace(params.big, "a", params.big)`,
		`regex.replace(params.big, "(a)", "\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1\\1")`,
		`regex.extractAll(params.big, "a").size()`,
		`lists.range(1000).all(x, json.encode(params.big).size() > 0)`,
		`lists.range(1000).all(x, json.parse(json.encode(params.big)).size() > 0)`,
		`lists.range(1000).all(x, base64.encode(bytes(params.big)).size() > 0)`,
		`lists.range(1000).all(x, params.big.lowerAscii().size() > 0)`,
		`lists.range(1000).all(x, string(bytes(params.big)).size() > 0)`,
		`lists.range(1000).all(x, params.big.reverse().size() > 0)`,
		`lists.range(1000).all(x, params.big.trim().size() > 0)`,
		`lists.range(1000).all(x, params.big.contains("b"))`,
		`lists.range(1000).all(x, params.big.size() > 0)`,
		`lists.range(1000).all(x, strings.quote(params.big).size() > 0)`,
		`lists.range(1000).all(x, params.big.charAt(3) != "")`,
		`lists.range(1000).all(x, math.greatest(params.numbers) > 0)`,
		`lists.range(1000).all(x, params.numbers.reverse() != [])`,
		`lists.range(1000).all(x, params.numbers.slice(0, 9999) != [])`,
		`lists.range(10000).all(x, timestamp("2026-01-01T00:00:00Z").strftime(params.big) != "")`,
		`params.lists.transformMap(i, v, v).size()`,
		`params.lists.transformMapEntry(i, v, {string(i): params.big}).size()`,
		`params.lists.sortBy(x, x[0]).size()`,
		`lists.range(1000).all(x, duration(params.big) > duration("1s"))`,
		`lists.range(1000).all(x, int(params.big) > 1)`,
	} {
		e, err := ParseExpr(text, Scope{})
		if err != nil {
			if !IsFault(err) {
				t.Errorf("%.90s: %v", text, err)
			}
			continue
		}
		start := time.Now()
		got, err := e.Eval(t.Context(), &Values{Params: params})
		took := time.Since(start)
		t.Logf("%6d ms  %.90s: %.30s %v", took.Milliseconds(), text, got, err)
		if err != nil && !IsFault(err) || took > time.Minute {
			t.Errorf("%.90s: after %s: %v", text, took, err)
		}
	}
}

// Caches and the limit of a template rely on Size.
func TestSize_coversTheMemoryOfAnExpression(t *testing.T) {
	for _, item := range []string{`1`, `[]+[]`, `[].all(x,x)`, `''.matches(r'^\pL{9}$')`} {
		text := "[" + repeated(item, 2000/len(item)) + "]"
		var before, after runtime.MemStats
		if _, err := ParseExpr(item, Scope{}); err != nil { // it creates what all expressions share
			t.Fatal(err)
		}
		runtime.GC()
		runtime.ReadMemStats(&before)
		e, err := ParseExpr(text, Scope{})
		if err != nil {
			t.Fatal(err)
		}
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&after)
		if used := int(after.HeapAlloc) - int(before.HeapAlloc); used > e.Size() {
			t.Errorf("%s: it uses %d bytes, and its size is %d", item, used, e.Size())
		}
	}
}
