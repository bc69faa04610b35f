package schema

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

const sales = `{"type":"object","required":["day"],"additionalProperties":false,"properties":{
	"day":{"type":"string","format":"date"},
	"region":{"type":"string","enum":["eu","us"],"default":"eu"},
	"limit":{"type":["integer","null"],"minimum":1,"maximum":12345678901234567890,"default":null},
	"note":{"type":"string","format":"multiline"},
	"mail":{"type":"object","default":{},"properties":{"to":{"type":"array","items":{"$ref":"#/$defs/person"},"default":[{"name":"<Ada>"}]},"when":{"default":"always"}}}},
	"$defs":{"person":{"type":"object","required":["name"],"properties":{"name":{"type":"string"},"how":{"type":"string","default":"mail"}}}}}`

func TestRun(t *testing.T) {
	for given, want := range map[string]string{
		`{"day":"2026-01-02"}`: `{"day":"2026-01-02","limit":null,"mail":{"to":[{"how":"mail","name":"<Ada>"}],"when":"always"},"region":"eu"}`,
		`{"day":"2026-01-02","region":"us","limit":9007199254740993,"note":"a\nb","mail":{"to":[{"name":"Bo","how":"sms"}],"when":null}}`: `{"day":"2026-01-02","limit":9007199254740993,` +
			`"mail":{"to":[{"how":"sms","name":"Bo"}],"when":null},"note":"a\nb","region":"us"}`,
		``:                                   `params.day: is required`,
		`null`:                               `params.day: is required`,
		`{"day":"2. 1."}`:                    `params.day: is "2. 1."; it must have the format date`,
		`{"day":"2026-01-02","region":"de"}`: `params.region: is "de"; it must be one of "eu", "us"`,
		`{"day":"2026-01-02","limit":0}`:     `params.limit: is 0; the minimum is 1`,
		`{"day":"2026-01-02","regoin":"eu"}`: "params.regoin: is not a known field\nthe fields are day, limit, mail, note, region",
		`{"day":"2026-01-02","mail":{"to":[{}]}}`: `params.mail.to[0].name: is required`,
		`{"day":"2026-01-02","mail":"to"}`:        `params.mail: must be an object, not a string`,
		`["2026-01-02"]`:                          `params: must be an object with a field for each parameter`,
		`{"day"`:                                  `params: unexpected EOF`,
		`{"day":"` + long(maxParams) + `"}`:       `params: has 1048586 bytes; the limit is 1048576. Pass references to large data`,
	} {
		got, err := Check([]byte(sales), []byte(given))
		text := string(got)
		if err != nil {
			text = err.Error()
			if _, ok := errors.AsType[*wire.FieldError](err); !ok {
				t.Errorf("%.90s: no field: %v", given, err)
			}
		}
		if text != want {
			t.Errorf("%.90s:\n got %s\nwant %s", given, text, want)
		}
	}
}

func TestRunWithoutSchema(t *testing.T) {
	for given, want := range map[string]string{``: `{}`, `{"a":1.0}`: `{"a":1.0}`} {
		if got, err := Check(nil, []byte(given)); err != nil || string(got) != want {
			t.Errorf("%q: %s, %v", given, got, err)
		}
	}
	if _, err := Check([]byte(`{"type":"strnig"}`), nil); err == nil {
		t.Error("a wrong schema was taken")
	}
}

// A default that contains itself is an error, for one property and for two.
func TestDefaultsWithoutEnd(t *testing.T) {
	for _, schema := range []string{
		`{"properties":{"a":{"$ref":"#","default":{}}}}`,
		`{"properties":{"a":{"$ref":"#","default":{}},"b":{"$ref":"#","default":{}}}}`,
	} {
		if _, err := Check([]byte(schema), nil); !errors.Is(err, ErrDeepDefaults) {
			t.Errorf("%s: %v", schema, err)
		}
	}
}

// Each empty object of the parameters gets a copy of the default.
func TestCheck_limitsTheSizeOfDefaults(t *testing.T) {
	list := func(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }
	for name, property := range map[string]string{
		"objects": `"a":{"default":` + list("{}", 10_000) + `}`,
		"text":    `"a":{"default":"` + long(30_000) + `"}`,
		"keys":    `"a":{"default":{"` + long(30_000) + `":1}}`,
		"name":    `"` + long(30_000) + `":{"default":1}`,
		"numbers": `"a":{"default":` + list(strings.Repeat("1", 300), 100) + `}`,
	} {
		schema := []byte(`{"properties":{"rows":{"items":{"properties":{` + property + `}}}}}`)
		if _, err := Check(schema, []byte(`{"rows":[{},{}]}`)); err != nil {
			t.Errorf("%s, twice: %v", name, err)
		}
		_, err := Check(schema, []byte(`{"rows":`+list("{}", 50)+`}`))
		if _, ok := errors.AsType[*wire.FieldError](err); !ok || !errors.Is(err, ErrLargeDefaults) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNames(t *testing.T) {
	for schema, want := range map[string]string{
		sales:                            "day limit mail note region",
		`{"additionalProperties":false}`: "",
		`{"properties":{"a":{}}}`:        "any",
		`{"additionalProperties":{}}`:    "any",
	} {
		s, err := Compile([]byte(schema))
		if err != nil {
			t.Fatal(err)
		}
		names := s.Names()
		if got := strings.Join(names, " "); names == nil && want != "any" || names != nil && got != want || !slices.IsSorted(names) {
			t.Errorf("%.50s: got %q, want %q", schema, names, want)
		}
	}
}
