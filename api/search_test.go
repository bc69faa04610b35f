package api_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const billing = `[{"name":"sync","params":{"type":"object","properties":{"customer_id":{},"token":{}},"required":["customer_id"],
	"additionalProperties":false,"x-windrow-args":["customer_id","token"],"x-windrow-input":"customer_id"}}]`

// search returns the sorted arguments of all tasks that a text finds. It reads pages of two.
func (b *bench) search(text string) (found []string) {
	b.t.Helper()
	for cursor := ""; ; {
		var page wire.List[wire.Task]
		b.do("GET", "/v1/tasks?limit=2&q="+url.QueryEscape(text)+cursor, "").ok(200, &page)
		for _, t := range page.Items {
			found = append(found, t.Arguments)
		}
		cursor = "&cursor=" + page.NextCursor
		if page.NextCursor == "" {
			slices.Sort(found)
			return found
		}
	}
}

func TestSearch_readsArgumentsButNotRedactedOnes(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.offer("crm", billing)
	b.succeed(b.submit(`{"task":"crm.sync","args":[4711]}`), "1")
	b.submit(`{"task":"crm.sync","kwargs":{"customer_id":4711,"token":"hunter2"},"redact":["kwargs.token"]}`)
	b.submit(`{"task":"crm.sync","input":{"name":"M\u00fcller"},"labels":{"region":"Bavaria","office":"İzmir"}}`)
	b.submit(`{"task":"etl.load","args":[1],"kwargs":{"__celery__":{"embedded":4711}},"headers":{"argsrepr":"4711"}}`)
	b.do("PUT", "/v1/workflows/nightly", `{"tasks":{"fixed":{"task":"crm.sync","args":["c4711"]},
		"each":{"map":{"over":[47110,5],"do":{"task":"crm.sync","args":["${item}","hunter2"],"redact":["args.1"]}}}}}`).ok(201, nil)
	b.begin("nightly", "")
	var chain wire.Started
	b.do("POST", "/v1/canvas", `{"chain":[{"task":"etl.load"},{"task":"crm.sync"}]}`).ok(202, &chain)
	b.succeed(mustID(t, chain.ID).Plus(1), "14711")
	b.until(func() bool { return len(b.tasks()) == 10 })

	const plain, redacted, item = "customer_id=4711", "customer_id=4711, token=***", "customer_id=47110, token=***"
	for text, want := range map[string][]string{
		"4711":                       {`customer_id="c4711"`, "customer_id=14711", plain, redacted, item},
		"customer_id=4711":           {plain, redacted},
		"customer_id=c4711":          {`customer_id="c4711"`},
		"name=müller":                {`customer_id={"name": "Müller"}`},
		"region=bavaria":             {`customer_id={"name": "Müller"}`},
		"token=hunter2":              nil,
		"crm.sync(customer_id=4711)": {plain},
		"MÜLLER":                     {`customer_id={"name": "Müller"}`},
		"bavaria":                    {`customer_id={"name": "Müller"}`},
		"İzmir":                      {`customer_id={"name": "Müller"}`},
		"etl.load":                   {"", "1"},
		"customer_id=5, token":       {"customer_id=5, token=***"},
		"crm.sync(4711":              {plain, redacted, item},
		"customer_id":                nil,
		"hunter2":                    nil,
		`token="h`:                   nil,

		"region=bavaria name=müller":               {`customer_id={"name": "Müller"}`},
		"name=müller, office=İzmir region=bavaria": {`customer_id={"name": "Müller"}`},
		"token=*** customer_id=4711":               {redacted},
		"customer_id=4711 token=hunter2":           nil,
		"customer_id=4711 region=bavaria":          nil,
	} {
		if got := b.search(text); !slices.Equal(got, want) {
			t.Errorf("%s finds %q, want %q", text, got, want)
		}
	}
	if other := start(t).search("4711"); other != nil {
		t.Errorf("another namespace finds %q", other)
	}
}

func TestRedaction_hidesAParameterHoweverItIsPassed(t *testing.T) {
	t.Parallel()
	b := start(t)
	for _, paths := range []string{`"args.1","args.0.pin"`, `"kwargs.token","kwargs.customer_id.pin"`, `"input.token","input.pin"`} {
		b.offer("crm", strings.Replace(billing, `"params"`, `"defaults":{"redact":[`+paths+`]},"params"`, 1))
		const named = `{"customer_id":{"pin":"hunter2","n":4711},"token":"hunter2"}`
		for _, call := range []string{`"args":[{"pin":"hunter2","n":4711},"hunter2"]`, `"kwargs":` + named, `"input":` + named,
			`"input":{"pin":"hunter2","n":4711}`, `"redact":["kwargs.other"],"kwargs":` + named} {
			b.submit(`{"task":"crm.sync",` + call + `}`)
		}
	}
	if shown := b.search("4711"); len(shown) != 15 || strings.Contains(strings.Join(shown, ""), "hunter2") || b.search("hunter2") != nil {
		t.Errorf("the list shows %q", shown)
	}
}

func TestMap_namesAndListsItsFailedItemsFirst(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.offer("crm", billing)
	b.do("PUT", "/v1/workflows/nightly", `{"tasks":{"each":{"map":{"over":[1,4711,3],"do":{"task":"crm.sync","args":["${item}"]}}}}}`).ok(201, nil)
	path := "/v1/runs/" + b.begin("nightly", "").String()
	var node wire.RunNode
	read := func() wire.RunNode {
		node = wire.RunNode{}
		b.do("GET", path+"/tasks/each", "").ok(200, &node)
		return node
	}
	b.until(func() bool { return read().Items != nil })
	items := mustID(t, node.Runs[0])
	b.succeed(items.Plus(1), "1")
	b.fail(items.Plus(2), "TypeError", "no address")
	b.succeed(items.Plus(3), "3")

	var run wire.Run
	b.do("GET", path+"?wait=1m", "").ok(200, &run)
	if run.Error.Message != "item 1 (customer_id=4711) failed: TypeError: no address" {
		t.Errorf("the run has the error %+v", run.Error)
	}
	if x := read().Items; x.Total != 3 || x.Failed != 1 || x.Succeeded != 2 || x.First[0].Index != 1 || x.First[0].Task.Arguments != "customer_id=4711" {
		t.Errorf("the items are %+v", x)
	}
	var list wire.List[wire.Run]
	b.do("GET", "/v1/runs", "").ok(200, &list)
	if len(list.Items) != 1 {
		t.Errorf("the runs are %+v", list.Items)
	}
	b.do("GET", "/v1/runs?kind=items", "").ok(200, &list)
	if x := list.Items[0]; x.ParentRun != run.ID || x.ParentNode != "each" || !x.RemovedAt.Equal(run.RemovedAt.Time) {
		t.Errorf("the run of the items is %+v, and its workflow run is removed at %s", x, run.RemovedAt)
	}

	b.do("POST", path+"/clear", `{"failed_only":true}`).ok(200, nil)
	b.until(func() bool { return len(read().Runs) == 2 })
	if x := node.Items; x.Total != 3 || x.Failed != 0 || x.First[0].Index != 1 || x.First[0].Task.State == wire.StateFailure {
		t.Errorf("after the repair, the items are %+v", x)
	}
}

func TestApproval_canAlwaysBeRejected(t *testing.T) {
	t.Parallel()
	b := start(t)
	const withField, without = `,"form":{"properties":{"approved":{"type":"boolean"},"why":{}},"required":["approved"]}`, `,"form":{"required":["amount"]}`
	for _, c := range []struct{ form, approved, body, want string }{
		{"", "true", "", `success {"approved":true}`},
		{"", "false", "", `success {"approved":false}`},
		{withField, "false", `{"why":"late","approved":true}`, "refused"},
		{withField, "false", `{"why":"late","approved": false}`, `success {"approved":false,"why":"late"}`},
		{without, "true", `{"amount":5}`, `success {"amount":5}`},
		{without, "false", "", "skipped"},
		{`,"form":{"properties":{"a":{"default":5},"b":{"default":6}}}`, "true", `{"b":0}`, `success {"a":5,"b":0}`},
	} {
		b.do("PUT", "/v1/workflows/pay", `{"tasks":{"ask":{"approve":{"subject":"Pay?"`+c.form+`}}}}`)
		run := b.begin("pay", "")
		b.awaitRequest(run.Plus(1))
		answer := b.do("POST", "/v1/runs/"+run.String()+"/tasks/ask/answer?approved="+c.approved, c.body)
		if c.want == "refused" {
			answer.ok(400, nil)
			continue
		}
		answer.ok(200, nil)
		d := b.stored(run.Plus(1))
		if got := strings.TrimSpace(d.State.String() + " " + string(d.Result)); got != c.want || d.State == queue.Skipped && d.Error.Reason.Code != "rejected" {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestApproval_needsAClearDecision(t *testing.T) {
	t.Parallel()
	b := start(t)
	unclear := []string{``, `{}`, `"no"`, `0`, `{"approve":false}`, `{"Approved":false}`, `{"approved":"false"}`, `{"approved":null}`, `{"reject":true}`,
		`{"answer":{"approved":false}}`}
	for _, c := range []struct{ approval, answer, want string }{
		{`{}`, `false`, `{"approved":false}`},
		{`{}`, `true`, `{"approved":true}`},
		{`{"subject":"Pay?"}`, `{"approved":false,"why":"late"}`, `{"approved":false,"why":"late"}`},
		{`{"form":{"properties":{"approved":{}}}}`, `{"approved":true}`, `{"approved":true}`},
	} {
		b.do("PUT", "/v1/workflows/pay", `{"tasks":{"ask":{"approve":`+c.approval+`}}}`)
		run := b.begin("pay", "")
		b.awaitRequest(run.Plus(1))
		path := "/v1/runs/" + run.String() + "/tasks/ask/answer"
		for _, answer := range unclear {
			b.do("POST", path, answer).problem(400, wire.CodeInvalidField)
		}
		b.do("POST", path, c.answer).ok(200, nil)
		if got := string(b.stored(run.Plus(1)).Result); got != c.want {
			t.Errorf("%+v: the result is %s", c, got)
		}
	}
}

func TestApproval_hasTheDefaultsOfItsFormAfterATimeout(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/pay", `{"tasks":{"ask":{"approve":{"form":{"properties":{"a":{"default":5}}},"default":{"b":1},"timeout":"1ms"}}}}`)
	ask := b.begin("pay", "").Plus(1)
	b.until(func() bool { return b.stored(ask).State == queue.Success })
	if got := string(b.stored(ask).Result); got != `{"a":5,"b":1}` {
		t.Error(got)
	}
}
