package api_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestQuery_refusesUnknownParameters(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/pay", `{"tasks":{"ask":{"approve":{}}}}`).ok(201, nil)
	run := "/v1/runs/" + b.begin("pay", "").String()
	for _, c := range []struct{ method, path, want string }{
		{"DELETE", "/v1/workflows/pay?dry_run=true", "accepts version"},
		{"POST", run + "/clear?dry_run=true", "a field of the JSON body"},
		{"POST", run + "/cancel?dry_run=true", `unknown query parameter "dry_run"`},
		{"POST", run + "/tasks/ask/answer?reject=true", "accepts approved"},
		{"POST", "/v1/tasks?queue=q", "a field of the JSON body"},
		{"GET", "/v1/runs?status=failed", `did you mean "state"?`},
		{"GET", "/v1/runs?run_state=failed", "accepts state"},
		{"GET", "/v1/cluster?verbose", "has none"},
	} {
		p := b.do(c.method, c.path, "").problem(400, wire.CodeBadRequest)
		if !strings.Contains(p.Detail, c.want) {
			t.Errorf("%s %s: got %q, want %q", c.method, c.path, p.Detail, c.want)
		}
	}
	for _, path := range []string{"/v1/workflows/pay?version=1", "/v1/cluster?namespace=a&min_index=1&consistency=stale", "/livez?probe=1"} {
		b.do("GET", path, "").ok(200, nil)
	}
}

func TestForm_refusesPartsThatAreNotFiles(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/workflows/pay", `{"tasks":{"ask":{"approve":{}}}}`).ok(201, nil)
	send := func(disposition string) *answer {
		body := "--b\r\nContent-Disposition: form-data; " + disposition + "\r\n\r\n{}\r\n--b--\r\n"
		return b.do("POST", "/v1/workflows/pay/runs", body, "Content-Type: multipart/form-data; boundary=b")
	}
	for _, name := range []string{"call", "params", "in.csv"} {
		p := send("name="+name).problem(400, wire.CodeBadRequest)
		if !strings.Contains(p.Detail, `in the part "run"`) {
			t.Errorf("%s: %s", name, p.Detail)
		}
	}
	send("name=run").ok(202, nil)
	send("name=stdin; filename=-").ok(202, nil)
}
