package runs

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestAppendSucceeded_writesLikePackageJSON(t *testing.T) {
	full := wire.RunTask{Node: `a"b`, TaskID: "7", Task: "shop.price", State: "success", Callback: true, Attempt: 2, ResultDigest: "sha256:1",
		StartedAt: wire.At(1), FinishedAt: wire.At(1_800_000_000_123_000_000), Worker: "n1", AnsweredBy: "Zoë\n"}
	for _, task := range []wire.RunTask{{}, full} {
		var got, want map[string]any
		text, err := json.Marshal(&task)
		if err != nil || json.Unmarshal(text, &want) != nil {
			t.Fatal(err)
		}
		own := appendSucceeded(nil, &task)
		if err := json.Unmarshal(own, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("wrote %s, want %s", own, text)
		}
	}
	if n := len(reflect.VisibleFields(reflect.TypeFor[wire.RunTask]())); n != 20 {
		t.Errorf("wire.RunTask has %d fields now: if a task that has succeeded can have a new one, add it to appendSucceeded", n)
	}
}
