package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// texts returns all findings as text.
func texts(list []wire.Finding) string {
	var b strings.Builder
	for _, f := range list {
		b.WriteString(f.Severity + " " + f.Node + ": " + f.Text + "\n")
	}
	return b.String()
}

func TestCompareClocks_findsTheWrongOne(t *testing.T) {
	node := func(id string, ahead, err time.Duration) examined {
		return examined{Report: &Report{Node: id}, ahead: ahead, error: err}
	}
	for name, c := range map[string]struct {
		nodes []examined
		want  string
	}{
		"one node":         {[]examined{node("n1", 0, 0)}, ""},
		"small difference": {[]examined{node("n1", 0, 0), node("n2", 900*time.Millisecond, 0), node("n3", 0, 0)}, ""},
		"a slow answer":    {[]examined{node("n1", 0, 0), node("n2", -3*time.Second, 3*time.Second), node("n3", 0, 0)}, ""},
		"one is behind":    {[]examined{node("n1", 0, 0), node("n2", -35*time.Second, 0), node("n3", 0, 0)}, "error n2: The node's clock is 35s behind those of the other nodes.\n"},
		"this one is behind": {[]examined{node("n1", 0, 0), node("n2", time.Minute, 0), node("n3", time.Minute, 0)},
			"error n1: The node's clock is 1m0s behind those of the other nodes.\n"},
		"two nodes": {[]examined{node("n1", 0, 0), node("n2", time.Minute, 0)}, "error : The clocks of n1 and n2 differ by 1m0s.\n"},
	} {
		if got := texts(compareClocks(c.nodes)); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestDiagnoseCluster_namesWhatStopsWork(t *testing.T) {
	healthy := wire.Cluster{Leader: "n1", Nodes: []wire.Node{{ID: "n1", Voter: true}, {ID: "n2", Voter: true}, {ID: "n3", Voter: true}}}
	if got := texts(diagnoseCluster(&healthy, 1)); got != "" {
		t.Errorf("a healthy cluster: %s", got)
	}
	if got := texts(diagnoseCluster(&healthy, 0)); !strings.Contains(got, "No worker") {
		t.Errorf("no worker: %s", got)
	}
	sick := wire.Cluster{Nodes: []wire.Node{{ID: "n1", Voter: true, Problem: "differs"}, {ID: "n2", Voter: true, State: "unreachable"}}}
	got := texts(diagnoseCluster(&sick, 1))
	for _, want := range []string{"no leader", "error n1: The state of the server is wrong: differs.", "error n2: The server does not answer"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing:\n%s", want, got)
		}
	}
}

func TestDiagnoseCluster_givesNoAdviceThatNeedsAMissingLeader(t *testing.T) {
	for _, leader := range []string{"", "n1"} {
		status := wire.Cluster{Leader: leader, Nodes: []wire.Node{{ID: "n1", Voter: true, Problem: "differs"}, {ID: "n2", Voter: true, State: "unreachable"}}}
		findings := fmt.Sprint(diagnoseCluster(&status, 1))
		for _, advice := range []string{"cluster remove", "empty the data directory", "Add a third server"} {
			if strings.Contains(findings, advice) != (leader != "") {
				t.Errorf("%q with the leader %q: %s", advice, leader, findings)
			}
		}
	}
}

func TestCompareVersions_findsUnfinishedUpgrades(t *testing.T) {
	if got := compareVersions(map[string][]string{"1": {"n1", "n2"}}); got != nil {
		t.Errorf("%+v", got)
	}
	if got := texts(compareVersions(map[string][]string{"2": {"n2"}, "1": {"n1", "n3"}})); !strings.Contains(got, "1 (n1, n3) and 2 (n2)") {
		t.Error(got)
	}
}

func TestExamineSandbox_reportsAnUnpatchedEngine(t *testing.T) {
	var r Report
	(&Doctor{MissingLayers: []string{EnginePatches}}).examineSandbox(&r)
	if len(r.Findings) != 1 || r.Findings[0].Severity != wire.SeverityError {
		t.Errorf("got %+v", r.Findings)
	}
}
