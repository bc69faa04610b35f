package e2e

import (
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// TestScript_runsOnOtherNodes uses JavaScript, because its runtime is compiled quickly.
func TestScript_runsOnOtherNodes(t *testing.T) {
	t.Parallel()
	c := inprocess.NewCluster(t, 1, "--role", "server")
	c.AddWorker()
	cl := c.Client()
	m, err := source.Push(t, cl, "sums", "sums.js", map[string]string{
		"sums.js": "import { task } from 'windrow';\nimport { add } from './add.js';\nexport const sum = task('sum', (a, b) => add(a, b));\n",
		"add.js":  "export const add = (a, b) => a + b;\n",
	})
	if err != nil || m.Language != "javascript" {
		t.Fatalf("got %+v, %v", m, err)
	}
	task, err := cl.Tasks.SubmitWait(t.Context(), wire.Call{Task: "sums.sum", Args: []byte(`[2,3]`)})
	if err != nil || string(task.Result) != "5" || task.Worker != "w1" {
		t.Errorf("got %+v, %v", task, err)
	}
}
