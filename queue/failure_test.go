package queue

import "testing"

func TestCauseOf_ignoresNumbersAndIDs(t *testing.T) {
	base := CauseOf("crm.sync", "http", "customer 4711 timed out after 3.7s (request 01890a5d-ac96-774b-bcce-b302099a8057)")
	for _, same := range []string{
		"customer 12 timed out after 30s (request 0190ffff-ac96-774b-bcce-000000000001)",
		"customer 4711 timed out after 3.7s (request 01890a5d-ac96-774b-bcce-b302099a8057)\n  at line 3",
	} {
		if got := CauseOf("crm.sync", "http", same); got != base {
			t.Errorf("%q has another cause", same)
		}
	}
	for name, other := range map[string]string{
		"task":    CauseOf("crm.load", "http", "customer 4711 timed out after 3.7s"),
		"type":    CauseOf("crm.sync", "timeout", "customer 4711 timed out after 3.7s"),
		"message": CauseOf("crm.sync", "http", "customer 4711 was deleted"),
	} {
		if other == base {
			t.Errorf("another %s has the same cause", name)
		}
	}
}

func TestFailureFilter_selectsByTaskAndText(t *testing.T) {
	x := FailedTask{Namespace: "default", Module: "crm", Task: "sync", Name: "crm.sync", Queue: "mail", At: 10, Type: "http", Message: "Timed out"}
	for _, f := range []FailureFilter{{}, {Task: "crm"}, {Task: "crm.sync"}, {Text: "timed"}, {Text: "HTTP"}, {Since: 10, Until: 11}, {Cause: x.Cause()}} {
		f.Namespace = "default"
		if !f.Matches(&x) {
			t.Errorf("%+v does not select the failure", f)
		}
	}
	for _, f := range []FailureFilter{{Task: "crm.load"}, {Queue: "other"}, {Text: "deleted"}, {Since: 11}, {Until: 10}, {Cause: "c1f0"}, {Type: "timeout"}} {
		f.Namespace = "default"
		if f.Matches(&x) {
			t.Errorf("%+v selects the failure", f)
		}
	}
}
