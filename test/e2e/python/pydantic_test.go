package python

import (
	"bytes"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// checkPydantic runs tasks with types of pydantic 2, which publishes a wheel for the sandbox.
func checkPydantic(t *testing.T, c *windrow.Client) {
	t.Helper()
	checkout.OnlyFull(t) // it installs large packages
	archive := withPackages(t, "testdata/pydantic/orders.py", project.Options{CacheDir: packageCache(t, "pydantic")})
	if _, _, err := c.Modules.Push(t.Context(), "orders", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	const lines = `"lines":[{"sku":"tea","count":2,"price":"4.50"}]`
	for _, x := range []struct{ task, input, result, fail string }{
		{task: "check", input: `{"order":{` + lines + `,"payment":{"kind":"invoice","due":"2027-01-31"}}}`,
			result: `{` + lines + `,"payment":{"kind":"invoice","due":"2027-01-31"},"total":"9.00"}`},
		{task: "check", input: `{"order":{` + lines + `,"payment":{"kind":"cash"}}}`, fail: `input.order.payment.kind: is "cash"`},
		{task: "check", input: `{"order":{"lines":[{"sku":"tea","count":0,"price":1}],"payment":{"kind":"card","number":"1"}}}`, fail: "input.order.lines[0].count: is 0; it must be more than 0"},
		{task: "names", input: `{"category":{"name":"a","parts":[{"name":"b","parts":[{"name":"c"}]}]}}`, result: `["a","b","c"]`},
		{task: "names", input: `{"category":{"name":"a","parts":[{"name":1}]}}`, fail: "input.category.parts[0].name"},
		{task: "size", input: `{"pages":[{"items":[1,2]},{"items":[3]}],"span":{"first":1,"last":9},"address":"http://example.com/a"}`, result: `[3,8,"example.com"]`},
		{task: "half", input: `{"n":4}`, result: `2`},
		{task: "half", input: `{"n":3}`, fail: "invalid_arguments: n: Value error, 3 is odd"},
		{task: "parse", input: `{"text":"{\"sku\":\"tea\",\"count\":\"x\",\"price\":1}"}`, fail: "ValidationError: 1 validation error for Line\ncount\n  Input should be a valid integer"},
	} {
		done, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "orders." + x.task, Input: []byte(x.input)})
		switch {
		case err != nil && (x.fail == "" || !strings.Contains(err.Error(), x.fail)):
			t.Errorf("%s of %s: %v", x.task, x.input, err)
		case err != nil:
		case done.Error != nil:
			if text := done.Error.Type + ": " + done.Error.Message; x.fail == "" || !strings.Contains(text, x.fail) || strings.Contains(text, "errors.pydantic.dev") {
				t.Errorf("%s of %s: %s", x.task, x.input, text)
			}
		case string(done.Result) != x.result:
			t.Errorf("%s of %s: got %s", x.task, x.input, done.Result)
		}
	}
}
