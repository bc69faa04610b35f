package calltext

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
)

func TestShort_namesAndShortensArguments(t *testing.T) {
	params, err := schema.Compile([]byte(`{"properties":{"a":{},"b":{}},"additionalProperties":false,"x-windrow-args":["a","b"],"x-windrow-input":"a"}`))
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("ü", 100)
	for want, p := range map[string]queue.Payload{
		``:                                 {},
		`a=1, b=[2, {"c": "x, y:\"z"}], 3`: {Args: []byte(`[1, [2,{"c" :"x, y:\"z"}],3]`)},
		`b=12345678901234567890, a=null`:   {Kwargs: []byte(`{"b":12345678901234567890,"a":null}`)},
		`b=5`:                              {Input: []byte(`{"b":5}`)},
		`a={"id": 5}`:                      {Input: []byte(`{"id":5}`)},
		`a=***, b=2`:                       {Args: []byte(`["secret",2]`), Redact: []byte(`["args.0"]`)},
		`"-v", ***`:                        {Argv: []byte(`["-v","secret"]`), Redact: []byte(`["argv.1"]`)},
		`…`:                                {Blob: "sha256:00"},
		`a="` + long[:118] + `…, b=2`:      {Args: []byte(`["` + long + `",2]`)},
	} {
		if got := Short(&p, params); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
