package tasks

import "testing"

func TestSignatures_countsEscapedFields(t *testing.T) {
	if n := signatures([]byte(`{"\u0067roup":[{"task":"a"},{"\u0074ask":"a"},{"t\u0061sk":"a"}]}`)); n < 4 {
		t.Errorf("%d of 4", n)
	}
}
