package definition

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func TestJSON(t *testing.T) {
	for text, want := range map[string]string{
		"b: 1\na: [x, 'true', true, ~, 1.50, 0x10]\n": `{"b":1,"a":["x","true",true,null,1.50,16]}`,
		"on: 2026-01-31\nwhen: |\n  a >\n  b\n":       `{"on":"2026-01-31","when":"a \u003e\nb\n"}`,
		"x: &r {max: 3}\ny: *r\n":                     `{"x":{"max":3},"y":{"max":3}}`,
		`{"json": "too", "n": 12345678901234567890}`:  `{"json":"too","n":12345678901234567890}`,
		"a: b: c":                           "",
		"":                                  "",
		"a: [0, 0.5, -0.5, '01234', 08:30]": `{"a":[0,0.5,-0.5,"01234","08:30"]}`,
		"a: 01234":                          "",
		"a: 01289":                          "",
		"a: -007.5":                         "",
		"a: +4930123":                       "",
		"a: .inf":                           "",
		"a: &a [*a]":                        "",
		"x: &r {max: 3}\ny:\n  <<: *r\n":    "",
		"a: &a [1,1,1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b]\nd: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c,*c]\ne: &e [*d,*d,*d,*d,*d,*d,*d,*d,*d,*d]\nf: " +
			"&f [*e,*e,*e,*e,*e,*e,*e,*e,*e,*e]\ng: [*f,*f,*f,*f,*f,*f]": "",
	} {
		got, err := JSON([]byte(text))
		if (err != nil) != (want == "") || err == nil && string(got) != want {
			t.Errorf("%q\n is %s %v\nwant %s", text, got, err, want)
		}
	}
}

func TestJSON_namesTheFix(t *testing.T) {
	for text, want := range map[string]string{
		"tasks:  a:    task: m.t":         "--data-binary",
		"a:\n  argv: [a, ${params.x}]\n":  "in quotes",
		"a:\n  input: {x: ${params.x}}\n": "in quotes",
		"zip: 01234\n":                    "quote it",
	} {
		_, err := JSON([]byte(text))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzJSON(f *testing.F) {
	f.Add("a: [1, {b: c}]")
	f.Add("a: &a {b: c}\nd: *a")
	f.Add("a: &x " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*x,", 2000) + "]")
	f.Add("{" + strings.Repeat("a,", 30_000) + "}")
	f.Add("[" + strings.Repeat("0,", 2*MaxYAML) + "]")
	f.Fuzz(func(t *testing.T, text string) {
		peakmem.Check(t, YAMLSize*int64(min(len(text), MaxYAML))+8<<20, func() {
			if got, err := JSON([]byte(text)); err == nil && !json.Valid(got) {
				t.Errorf("%q is %q", text, got)
			}
		})
	})
}
