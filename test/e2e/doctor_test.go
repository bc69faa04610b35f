package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestDoctor_examinesAllNodes loses a server, and gives another one a wrong key for
// secrets.
func TestDoctor_examinesAllNodes(t *testing.T) {
	t.Parallel()
	c := testnode.Of(t, testnode.New(t, "--secrets-key-file", hookKey(t)), testnode.New(t), testnode.New(t, "--secrets-key-file", hookKey(t)))
	c.Found()
	c.AddWorker()
	if _, err := c.Client().Secrets.Put(t.Context(), "key", wire.SecretSettings{Value: "x"}); err != nil {
		t.Fatal(err)
	}
	c.WaitCaughtUp(c.Nodes[1])
	c.Nodes[2].Kill()
	var d wire.Diagnosis
	out, code := cli(t, c.Nodes[:1], "cluster", "doctor", "-o", "json")
	if err := json.NewDecoder(bytes.NewReader([]byte(out))).Decode(&d); err != nil || code != 1 {
		t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	if !slices.Equal(d.Nodes, []string{"n1", "n2", "w1"}) {
		t.Errorf("examined %q", d.Nodes)
	}
	for _, want := range []wire.Finding{{Node: "n3", About: "cluster"}, {Node: "n2", About: "secrets"}} {
		if !slices.ContainsFunc(d.Findings, func(f wire.Finding) bool {
			return f.Node == want.Node && f.About == want.About && f.Severity == "error" && f.Fix != ""
		}) {
			t.Errorf("%+v is missing: %s", want, out)
		}
	}

	c.Nodes[0].Kill() // a rotation needs a leader
	testnode.Poll(t, "advice that works without a leader", func() error {
		out, _ := cli(t, c.Nodes[1:2], "cluster", "doctor")
		if !strings.Contains(out, "--secrets-key-file") || strings.Contains(out, "rotate") {
			return errors.New(out)
		}
		return nil
	})
}
