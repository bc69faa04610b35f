package api_test

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestListTasks(t *testing.T) {
	t.Parallel()
	b := start(t)
	var ids []queue.ID
	for i := range 25 {
		ids = append(ids, b.submit(fmt.Sprintf(`{"task":"etl.%s","queue":"q%d"}`, []string{"load", "main"}[i%2], i%5)))
	}
	b.succeed(ids[3], "1")
	b.fail(ids[4], "x", "")
	count := func(query string) int {
		var list wire.List[wire.Task]
		b.do("GET", "/v1/tasks"+query, "").ok(200, &list)
		return len(list.Items)
	}
	for query, want := range map[string]int{
		"": 25, "?limit=7": 7, "?state=success": 1, "?state=success,failure": 2, "?state=success&state=failure": 2,
		"?task=etl.load": 13, "?task=etl": 25, "?task=etl.": 25, "?queue=q1": 5, "?queue=q1&task=etl.main": 3, "?queue=none": 0,
		"?namespace=other": 0, "?since=1h": 25, "?until=1h": 0, "?since=2020-01-01T00:00:00Z": 25, "?until=2020-01-01T00:00:00Z": 0,
	} {
		if got := count(query); got != want {
			t.Errorf("%s: got %d, want %d", query, got, want)
		}
	}
	// The pages contain each task once, newest first.
	next, n := "", 0
	for {
		var list wire.List[wire.Task]
		b.do("GET", "/v1/tasks?limit=10&cursor="+next, "").ok(200, &list)
		for _, item := range list.Items {
			n++
			if item.ID != ids[25-n].String() {
				t.Fatalf("place %d has %s", n, item.ID)
			}
		}
		next = list.NextCursor
		if next == "" {
			break
		}
	}
	if n != 25 {
		t.Fatalf("%d tasks", n)
	}
	for _, query := range []string{"?limit=0", "?limit=1001", "?limit=x", "?state=done", "?task=9", "?cause=1", "?min_duration=x", "?queue=a%20b",
		"?since=yesterday",
		"?cursor=%25", "?cursor=AAAA", "?consistency=x", "?namespace=%2F"} {
		b.do("GET", "/v1/tasks"+query, "").problem(400, "bad_request")
	}
}
