package expr

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
)

func given() *Values {
	results := map[string]string{"a": `{"n":3,"rows":[{"id":1},{"id":2}]}`, "my-node": `"x"`}
	return &Values{
		Params: []byte(`{"x":1.5,"n":2,"big":9007199254740993,"huge":18446744073709551615,"sim":89490200001234567891,"s":"a","none":null}`),
		Node: func(name string) (string, []byte, error) {
			if name == "failed" {
				return "failure", []byte(`{"type":"trap","message":"m"}`), nil
			}
			return "success", nil, nil
		},
		Result: func(name string) ([]byte, error) {
			if r, ok := results[name]; ok {
				return []byte(r), nil
			}
			return nil, nil // a skipped node
		},
		Var: func(name string) ([]byte, error) {
			if name == "v" {
				return []byte(`"w"`), nil
			}
			return nil, nil
		},
	}
}

// TestEval_keepsGuarantees has a line for each guarantee about expressions.
func TestEval_keepsGuarantees(t *testing.T) {
	for _, c := range []struct{ says, text, want string }{
		{"params", `"${params.n}"`, `2`},
		{"tasks.NODE.result", `"${tasks.a.result.rows[1].id}"`, `2`},
		{"tasks[\"my-node\"]", `"${tasks['my-node'].result}"`, `"x"`},
		{"vars", `"${vars.v}"`, `"w"`},
		{"item, index", `["${item}","${index}"]`, `["i",4]`},
		{"one ${…} keeps the type", `{"a":"${params.n > 1}","b":"${ tasks.a.result.rows }"}`, `{"a":true,"b":[{"id":1},{"id":2}]}`},
		{"in a longer string it is text", `" ${params.n}${params.s}${params.none}"`, `" 2anull"`},
		{"$${ is a literal ${", `["$${params.n}","$$${x}","$${${params.n}","$5 {x}"]`, `["${params.n}","$${x}","${2","$5 {x}"]`},
		{"in keys too", `{"$${x}":"${params.n}"}`, `{"${x}":2}`},
		{"escapes are understood", `"\u0024\u007bparams.s + \"\\\"<\"}"`, `"a\"<"`},
		{"braces and quotes inside", `"${ {'}': '${'}['}'] }!${ r'\\' + '''}'}''' }"`, `"${!\\}'}"`},
		{"comments", `"${params.n // }'\n}"`, `2`},
		{"whole numbers are integers", `"${params.big + 1}"`, `9007199254740994`},
		{"beyond 63 bits too", `"${params.huge}"`, `18446744073709551615`},
		{"arithmetic mixes them", `["${params.x + 1}","${1 - params.x}","${params.x * params.n}","${params.n / 4.0}"]`, `[2.5,-0.5,3.0,0.5]`},
		{"a skipped node's result is null", `["${tasks.skipped.result}","${tasks.skipped.result == null}"]`, `[null,true]`},
		{"state and error", `["${tasks.a.error}","${tasks.failed.state}","${tasks.failed.error.type}"]`, `[null,"failure","trap"]`},
		{"choose: a name, a list or null", `["${params.n > 1 ? 'a' : null}","${params.n > 2 ? 'a' : null}","${params.n > 1 ? ['a'] : 'b'}"]`, `["a",null,["a"]]`},
		{"a constant", `{"a": [1.0, "$5"]}`, `{"a": [1.0, "$5"]}`},
	} {
		e, err := ParseTemplate([]byte(c.text), Scope{Mapped: true})
		if err != nil {
			t.Errorf("%s: %v", c.says, err)
			continue
		}
		got, err := e.Eval(t.Context(), given().At([]byte(`"i"`), 4))
		if err != nil || string(got) != c.want {
			t.Errorf("%s: got %s, %v, want %s", c.says, got, err, c.want)
		}
	}
}

func TestParse_findsNames(t *testing.T) {
	e, err := ParseTemplate([]byte(`{"a":"${tasks.b.result + vars.y}","c":["${[1].map(x, tasks['my-node'].state + vars['x/y'])}"],
		"d":"${has(tasks.c.result.x) || tasks.?e.?result.hasValue()}"}`), Scope{})
	if err != nil {
		t.Fatal(err)
	}
	if got := e.Nodes(); !slices.Equal(got, []string{"b", "c", "e", "my-node"}) {
		t.Errorf("nodes %q", got)
	}
	if got := e.Vars(); !slices.Equal(got, []string{"x/y", "y"}) {
		t.Errorf("vars %q", got)
	}
	for text, want := range map[string]string{
		`"${tasks.a.result}"`: "a", `"${ tasks['b-c'].result }"`: "b-c", `"${tasks.a.result} "`: "", `["${tasks.a.result}"]`: "",
		`"${tasks.a.result.x}"`: "", `"${tasks.a.state}"`: "", `"${has(tasks.a.result)}"`: "", `"${tasks.a.?result}"`: "", `"a"`: "", `"${params}"`: "",
	} {
		e, err := ParseTemplate([]byte(text), Scope{})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got, ok := e.Whole(); got != want || ok != (want != "") {
			t.Errorf("%s: whole %q, %t", text, got, ok)
		}
		if node, path, _ := e.Part(); text == `"${tasks.a.result.x}"` && (node != "a" || !slices.Equal(path, []string{"x"})) {
			t.Errorf("%s: part %q of %q", text, path, node)
		}
		if e.Constant() != (text == `"a"`) {
			t.Errorf("%s: constant %t", text, e.Constant())
		}
	}
}

// TestParse_findsErrors checks that errors are found during parsing, with their
// positions.
func TestParse_findsErrors(t *testing.T) {
	scope := Scope{Field: "input", Nodes: []string{"count", "load"}, Params: []string{"region"}}
	for text, want := range map[string]string{
		`{"rows":[1,2,"ab ${1 +}"]}`: `input.rows[2] (column 9): syntax error: mismatched input 'the end'`,
		`{"two words":"${x}"}`:       `input["two words"] (column 3): there is no x: expressions can use params, run, tasks and vars`,
		`"a\n b ${1}${ y}"`:          `input (line 2, column 11): there is no y: expressions can use params, run, tasks and vars`,
		`"${item}"`:                  `input (column 3): item exists only in a map, in the fields for each item`,
		`"${1 + 'a'}"`:               `input (column 5): + does not accept (int, string)`,
		`"${params.regoin}"`:         `input (column 9): there is no parameter regoin; there are region`,
		`"${tasks.cuont.result}"`:    `input (column 14): there is no task cuont; there are count, load`,
		`"${tasks.my-node.result}"`:  `input (column 8): for a name with a "-" use brackets: tasks["my-node"]`,
		`"${vars.a-b}"`:              `input (column 10): there is no b: for a name with a "-" use brackets, such as vars["my-name"]`,
		`"${tasks.count}"`:           `input (column 8): a task has a result, a state and an error: use tasks.count.result`,
		`"${tasks.count.rows}"`: `input (column 14): a task has result, state, error, files, stdout and exit_code, but no rows: use ` +
			`tasks.count.result.rows for a part of its result`,
		`"${tasks[params.region].result}"`:         `input (column 3): name one task: tasks.STEP.result, or tasks["my-step"].result`,
		`"${vars.map(v, v)}"`:                      `input (column 3): name one variable: vars.NAME, or vars["my-name"]`,
		`"${[1].map(tasks, tasks)}"`:               `input (column 10): tasks is a reserved word: use another name for this variable`,
		`"${sum([1])}"`:                            `input (column 6): there is no function sum`,
		`"${'a'.matches('(')}"`:                    `input (column 15): '(' is not a valid regular expression: missing closing ): ` + "`(`",
		`"${Thing{}}"`:                             `input (column 8): there is no type Thing: write an object as {"key": value}`,
		`"a ${1"`:                                  `input (column 3): the expression that starts here has no closing }: for a literal ${ write $${`,
		`"a ${'1}"`:                                `input (column 5): the quoted string that starts here has no end`,
		`{"${x}":1}`:                               `input["${x}"]: a key cannot contain an expression: create the object with one, such as ${ {params.key: 1} }`,
		`{"a":}`:                                   `input: is not valid JSON`,
		`"${` + strings.Repeat("(", 200) + `}"`:    `input (column 3): the expression is nested too deeply`,
		`"${` + strings.Repeat("a b ", 200) + `}"`: `input (column 3): syntax error: not a valid expression`,
		`"${}"`: `input (column 3): the expression is empty`,
	} {
		_, err := ParseTemplate([]byte(text), scope)
		if err == nil || !IsFault(err) || err.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
	if _, err := ParseCondition(`"a"`, Scope{Field: "when"}); err == nil || err.Error() != "when: has the type string: it must be true or false" {
		t.Errorf("a string as a condition: %v", err)
	}
	if _, err := ParseTemplate([]byte("["+repeated(`"${1}"`, MaxExpressions+1)+"]"), Scope{}); err == nil {
		t.Error("any number of expressions is taken")
	}
	if _, err := ParseExpr(strings.Repeat("1+", MaxText)+"1", Scope{}); err == nil {
		t.Error("any length is taken")
	}
}

// TestEval_reportsWrongValues checks the errors for wrong values. An error of the functions that
// provide the values is not a Fault.
func TestEval_reportsWrongValues(t *testing.T) {
	for text, want := range map[string]string{
		`params.missing`:                  `when (column 7): no such key: missing`,
		`params.sim > 0`:                  `when (column 7): 89490200001234567891 is not a number that fits into 64 bits: pass it as a string`,
		`params.n / 0`:                    `when (column 10): division by zero`,
		`params.n + params.s`:             `when (column 10): + does not accept (int, string)`,
		`params.n`:                        `when: is 2: it must be true or false`,
		`vars.missing`:                    `when (column 5): no such key: missing`,
		`tasks.skipped.result.size() > 0`: `when (column 26): a value has the wrong type: size`,
	} {
		e, err := ParseCondition(text, Scope{Field: "when"})
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if _, err = e.EvalBool(t.Context(), given()); err == nil || !IsFault(err) || err.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
	lost := errors.New("the store is away")
	e, err := ParseExpr(`tasks.a.result == 1 || true`, Scope{})
	if err != nil {
		t.Fatal(err)
	}
	v := given()
	v.Result = func(string) ([]byte, error) { return nil, lost }
	if _, err := e.Eval(t.Context(), v); !errors.Is(err, lost) || IsFault(err) {
		t.Errorf("a value could not be read: %v", err)
	}
	v.Result = given().Result
	if got, err := e.Eval(t.Context(), v); err != nil || string(got) != "true" {
		t.Errorf("after that: %s, %v", got, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := e.Eval(ctx, given()); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// TestEval_readsSharedValuesOnce checks that a value which the items of a map share is read only
// once.
func TestEval_readsSharedValuesOnce(t *testing.T) {
	e, err := ParseExpr(`tasks.a.result.n + item + tasks.a.result.n`, Scope{Mapped: true})
	if err != nil {
		t.Fatal(err)
	}
	v, reads := given(), 0
	v.Result = func(string) ([]byte, error) { reads++; return []byte(`{"n":1}`), nil }
	for i, want := range []string{"12", "13"} {
		got, err := e.Eval(t.Context(), v.At([]byte{'1', byte('0' + i)}, i))
		if err != nil || string(got) != want {
			t.Errorf("item %d: %s, %v", i, got, err)
		}
	}
	if reads != 1 {
		t.Errorf("the result was read %d times", reads)
	}
}

// TestTemplate_sharesOneBudget checks that all expressions of a template share one budget.
func TestTemplate_sharesOneBudget(t *testing.T) {
	one := `"${lists.range(50000).all(x, x >= 0)}"`
	for n, enough := range map[int]bool{1: true, 20: false} {
		e, err := ParseTemplate([]byte("["+repeated(one, n)+"]"), Scope{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := e.Eval(t.Context(), given()); (err == nil) != enough || err != nil && !strings.Contains(err.Error(), "takes too long") {
			t.Errorf("%d of them: %v", n, err)
		}
	}
}
