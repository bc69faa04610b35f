package api_test

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/streams"
)

// readEvents reads n server-sent events, and returns "ID TYPE" of each.
func readEvents(t *testing.T, url, last string, n int) (events []string) {
	t.Helper()
	req, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	if last != "" {
		req.Header.Set("Last-Event-ID", last)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if kind := resp.Header.Get("Content-Type"); kind != "text/event-stream" {
		t.Fatalf("content type %s", kind)
	}
	s := bufio.NewScanner(resp.Body)
	var id, kind string
	for len(events) < n && s.Scan() {
		switch key, value, _ := strings.Cut(s.Text(), ": "); key {
		case "id":
			id = value
		case "event":
			kind = value
		case "data":
			events = append(events, id+" "+kind)
		}
	}
	return events
}

// forgetful is a node that no longer has the events after 1-0.
type forgetful struct{ streams.Backend }

func (f forgetful) FollowEvents(ctx context.Context, after string, fn func(*streams.Event) error, idle func() error) error {
	if after == "1-0" {
		return streams.ErrEventsGone
	}
	return f.Backend.FollowEvents(ctx, after, fn, idle)
}

func TestEvents(t *testing.T) {
	t.Parallel()
	b, other := start(t, func(c *api.Config) { c.Backends.Streams = forgetful{c.Backends.Streams} }), start(t)
	after := "/v1/events?after=" + b.node.Instance().Backends().Streams.NewestEvent()
	one := b.submit(`{"task":"etl.main","queue":"q"}`)
	other.submit(`{"task":"etl.main","queue":"q"}`)
	b.submit(`{"task":"etl.load","queue":"r"}`)
	b.do("POST", "/v1/tasks/"+one.String()+"/revoke", "").ok(200, nil)
	all := readEvents(t, b.urlOf(after), "", 3)
	var ids, types []string
	for _, e := range all {
		id, kind, _ := strings.Cut(e, " ")
		ids, types = append(ids, id), append(types, kind)
	}
	if fmt.Sprint(types) != "[task.pending task.pending task.revoked]" {
		t.Fatal(all)
	}
	for name, c := range map[string]struct {
		query, last string
		want        []string
	}{
		"the header beats":    {"", ids[1], all[2:]},
		"one task":            {"&task=" + one.String(), "", []string{all[0], all[2]}},
		"a task's name":       {"&task=etl.load", "", all[1:2]},
		"a queue":             {"&queue=r", "", all[1:2]},
		"a type":              {"&type=task.revoked,task.failure", "", all[2:]},
		"all types of a kind": {"&type=task.", "", all},
	} {
		if got := readEvents(t, b.urlOf(after+c.query), c.last, len(c.want)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	if got := readEvents(t, other.urlOf(after), "", 1); len(got) != 1 || slices.Contains(all, got[0]) {
		t.Errorf("another namespace: %v", got)
	}
	if got := readEvents(t, b.urlOf("/v1/events?"), "1-0", 1); len(got) != 1 || !strings.HasSuffix(got[0], " reset") {
		t.Errorf("too old: %v", got)
	}
}
