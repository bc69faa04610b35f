package api_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestAsset(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("GET", "/v1/assets/sales", "").problem(404, wire.CodeNotFound)
	var a wire.Asset
	b.do("POST", "/v1/assets/sales/events", `{"rows":3}`).ok(200, &a)
	b.do("POST", "/v1/assets/sales/events", "").ok(200, &a)
	if a.Events != 2 || len(a.Newest) != 2 || string(a.Newest[1].Extra) != `{"rows":3}` || a.Newest[1].TaskID != "" || a.LastAt.IsZero() {
		t.Errorf("%+v", a)
	}
	b.do("POST", "/v1/assets/sales/events", `{"extra":[1]}`).ok(200, &a)
	if string(a.Newest[0].Extra) != "[1]" {
		t.Errorf("%+v", a.Newest[0])
	}
	var list wire.List[wire.Asset]
	b.do("GET", "/v1/assets", "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Name != "sales" || list.Items[0].Events != 3 {
		t.Errorf("%+v", list)
	}
}

// The state machine records an event for each outlet of a node that succeeds.
func TestOutletsOfAWorkflow(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl", `{"tasks":{"load":{"task":"etl.load","outlets":["sales","stock"]}}}`).ok(201, nil)
	task := b.begin("etl", "").Plus(1)
	b.succeed(task, "1")
	for _, name := range []string{"sales", "stock"} {
		var a wire.Asset
		b.do("GET", "/v1/assets/"+name, "").ok(200, &a)
		if len(a.Newest) != 1 || a.Newest[0].TaskID != task.String() {
			t.Errorf("%+v", a)
		}
	}
}

// An asset lists the tasks that produce and read it, and the workflows that
// wait for it.
func TestUsesOfAnAsset(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/etl",
		`{"tasks":{"load":{"task":"etl.load","outlets":"sales"},"clean":{"task":"etl.load","inlets":["sales"],"outlets":["clean"]}}}`).ok(201, nil)
	b.do("PUT", "/v1/workflows/report", `{"schedule":{"assets":{"any":["sales","clean"]}},"tasks":{"a":{"task":"etl.load"}}}`).ok(201, nil)
	b.do("PUT", "/v1/schedules/task", `{"assets":["sales"],"cron":"@daily","task":"etl.load"}`).ok(201, nil)
	var a wire.Asset
	b.do("PUT", "/v1/assets/sales", `{"description":"a table"}`).ok(200, &a)
	if a.Description != "a table" || !slices.Equal(a.MadeBy, []string{"etl.load"}) || !slices.Equal(a.ReadBy, []string{"etl.clean"}) ||
		!slices.Equal(a.Schedules, []string{"report", "task"}) {
		t.Errorf("%+v", a)
	}
	b.do("GET", "/v1/assets/none", "").problem(404, wire.CodeNotFound)
	b.do("DELETE", "/v1/assets/sales", "").ok(204, nil)
}

func TestFaultsOfAssetsInASchedule(t *testing.T) {
	t.Parallel()
	b := start(t)
	for body, want := range map[string]string{
		`{"assets":[],"task":"etl.load"}`:                             "assets: is empty",
		`{"assets":{"all":["a"],"any":["b"]},"task":"etl.load"}`:      "assets.any: cannot be used together with all",
		`{"assets":{"any":["s3://x"]},"task":"etl.load"}`:             "assets: \"s3://x\" is not a valid asset name",
		`{"assets":"a","jitter":"1s","task":"etl.load"}`:              "jitter: cannot be used together with assets",
		`{"assets":"a","next":{"task":"etl.load"},"task":"etl.load"}`: "assets: cannot be used together with next",
	} {
		if got := b.do("PUT", "/v1/schedules/s", body).problem(400, wire.CodeInvalidField); !strings.HasPrefix(got.Detail, want) {
			t.Errorf("%s: %s, want %s…", body, got.Detail, want)
		}
	}
}
