package definition

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// The examples in the documentation are valid definitions.
func TestDocs(t *testing.T) {
	for _, page := range []string{"guides/workflows.md", "reference/expressions.md"} {
		text, err := os.ReadFile("../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		found := 0
		for _, m := range regexp.MustCompile("(?s)```(yaml|json)\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
			if !strings.Contains(m[2], "tasks") {
				continue
			}
			found++
			b, err := JSON([]byte(m[2]))
			if err != nil {
				t.Fatalf("%s\n%v", m[2], err)
			}
			var d wire.WorkflowDefinition
			if err := wire.DecodeNoCopy(b, &d); err != nil {
				t.Errorf("%s\n%v", m[2], err)
				continue
			}
			if _, err := Compile(t.Context(), &d); err != nil {
				t.Errorf("%s\n%v", m[2], err)
			}
		}
		if found == 0 {
			t.Errorf("%s has no examples", page)
		}
	}
}
