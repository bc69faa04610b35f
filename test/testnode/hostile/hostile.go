// Package hostile has small requests that would make a node allocate gigabytes, if it did not limit
// what it computes from them.
package hostile

import (
	"fmt"
	"strings"
)

// Request is one request to the API.
type Request struct {
	Name, Method, Path, Type, Body string
}

// Requests returns the requests for a namespace that has a task. Some need those before them.
func Requests(task string) []Request {
	const nothing, json, yaml = `"tasks":{"a":{"wait":{"for":0}}}`, "application/json", "application/yaml"
	var all []Request
	define := func(name, kind, body string) {
		all = append(all, Request{name, "PUT", "/v1/workflows/hostile", kind, body})
	}
	run := func(name, items, rows string) {
		define(name+", defined", json, `{"params":{"properties":{"rows":{"items":`+items+`}}},`+nothing+`}`)
		all = append(all, Request{name, "POST", "/v1/workflows/hostile/runs", json, `{"params":{"rows":[` + rows + `]}}`})
	}
	run("large defaults", `{"properties":{"pad":{"default":[`+repeat("{}", 20_000)+`]}}}`, repeat("{}", 400))
	run("many errors for each item", `{"allOf":[`+repeat(`{"type":"string"}`, 900)+`]}`, repeat("0", 2000))
	run("many wrong items", `{"type":"string"}`, repeat("0", 200_000))
	define("aliases of a long text", yaml, "a: &x "+strings.Repeat("x", 100_000)+"\nb: ["+repeat("*x", 5000)+"]")
	define("a long list in YAML", yaml, "a: ["+repeat("0", 1<<20)+"]")
	call := `{"task":"` + task + `"}`
	labels := numbered(`"%0250d":"`+strings.Repeat("x", 250)+`"`, 64)
	steps := func(name, defaults, step string) {
		define(name, json, `{"defaults":{`+defaults+`},"tasks":{`+numbered(`"s%d":`+step, 10_000)+`}}`)
	}
	steps("labels of many steps", `"labels":{`+labels+`}`, call)
	steps("labels of many maps", `"labels":{`+labels+`}`, `{"map":{"over":[1],"do":`+call+`}}`)
	steps("callbacks of many steps", `"link":[`+repeat(call, 1000)+`]`, call)
	all = append(all, Request{"labels of many calls", "POST", "/v1/canvas", json, `{"labels":{` + labels + `},"group":[` + repeat(call, 20_000) + `]}`})
	define("types that double", json, `{"tasks":{"a":{"when":"size([1]`+strings.Repeat(".map(x,{x:x})", 30)+`) > 'a'","wait":{"for":0}}}}`)
	patterns := repeat(`"${[`+repeat(`''.matches(r'^\\pL{900}$')`, 3)+`]}"`, 1000)
	define("large patterns", json, `{"tasks":{"a":{"task":"`+task+`","input":[`+patterns+`]}}}`)
	empty := `{"group":[` + repeat("{}", 250_000) + `]}`
	return append(all, Request{"empty calls", "POST", "/v1/canvas", json, empty},
		Request{"empty callbacks", "POST", "/v1/tasks", json, `{"task":"` + task + `","link":[` + empty + `]}`},
		Request{"empty calls of a schedule", "PUT", "/v1/schedules/hostile", json, `{"every":"1h","canvas":` + empty + `}`},
		Request{"repeated keys", "POST", "/v1/tasks", json, `{"input":{` + repeat(`"":0`, 200_000) + `}}`},
		Request{"empty routes", "PUT", "/v1/routes", json, `{"routes":[` + repeat("{}", 330_000) + `]}`})
}

// repeat returns n copies of a text, separated by commas.
func repeat(text string, n int) string { return strings.Repeat(text+",", n-1) + text }

// numbered is like repeat, but each copy has its number.
func numbered(format string, n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(list, ",")
}
