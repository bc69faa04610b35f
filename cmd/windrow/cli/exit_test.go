package cli

import (
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestHints_doNotDependOnTheWording(t *testing.T) {
	for _, c := range []struct{ command, code, field, want string }{
		{"windrow task show", wire.CodeNotFound, "", "`windrow task list`"},
		{"windrow run show", wire.CodeNotFound, "", "`windrow run list`"},
		{"windrow cluster worker drain", wire.CodeNotFound, "", "`windrow cluster worker list`"},
		{"windrow task run", wire.CodeInvalidField, "task", "`windrow module list`"},
		{"windrow task run", wire.CodeInvalidField, "args[0].zip", "read as JSON"},
		{"windrow workflow run", wire.CodeInvalidField, "params.day", "read as JSON"},
	} {
		got := hintFor(&windrow.APIError{Code: c.code, Field: c.field, Detail: "anything"}, c.command)
		if !strings.Contains(got, c.want) {
			t.Errorf("%s with %s %s: got %q, want %s", c.command, c.code, c.field, got, c.want)
		}
	}
}
