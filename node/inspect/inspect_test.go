package inspect

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

func TestReadStack_refusesOtherResults(t *testing.T) {
	for _, output := range []string{"", "null", "[]", "[null]", "[{}]", `"done"`, `[{"file":"a","line":-1}]`, `[{"file":"a","line":1,"locals":{"a":1}}]`} {
		if s, err := readStack([]byte(output), nil, &queue.Payload{}); err == nil {
			t.Errorf("%s gives %v", output, s)
		}
	}
}

func TestReadStack_masks(t *testing.T) {
	const output = `[{"file":"a","line":1,"locals":{"a":"'hunter22'","b":"date(1990, 1, 2)","c":"[7]","d":"'Ann'"}}]`
	for want, p := range map[string]queue.Payload{
		"map[a:'********' b:date(1990, 1, 2) c:[7] d:'Ann']": {},
		"map[a:'********' b:*** c:*** d:'Ann']": {Args: []byte(`["Ann",7]`), Kwargs: []byte(`{"born":"1990-01-02"}`),
			Redact: []byte(`["args.1","kwargs.born"]`)},
		"map[a:*** b:*** c:*** d:***]": {Blob: "large", Redact: []byte(`["input.a"]`)},
	} {
		if s, err := readStack([]byte(output), []string{"hunter22"}, &p); err != nil || fmt.Sprint(s.Frames[0].Locals) != want {
			t.Errorf("got %v, want %s: %v", s, want, err)
		}
	}
}
