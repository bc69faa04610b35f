package component

import (
	"testing"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// scriptedSandbox answers host calls from a list.
type scriptedSandbox struct {
	Sandbox
	answers []string
}

func (*scriptedSandbox) Charge(int64) {}

func (s *scriptedSandbox) Call(int32, []byte) (answer []byte, code int64) {
	answer, s.answers = []byte(s.answers[0]), s.answers[1:]
	return answer, 0
}

func TestJoin_keepsAResultThatItCouldNotReturn(t *testing.T) {
	for _, interruption := range []string{`"cancelled": true`, `"refused": {"message": "another child"}`} {
		r := NewRunner(nil, &scriptedSandbox{answers: []string{
			`{"resume": {"runs": [{"id": "a", "state": "success", "result": 7}], ` + interruption + `}}`,
			`{"resume": {"runs": [{"id": "a", "state": "unknown"}]}}`,
		}}, nil)
		r.Reset(false)
		var forever canon.Option[milliseconds]
		if _, err := r.join("a", forever); err == nil {
			t.Errorf("%s was not reported", interruption)
		}
		if got, err := r.join("a", forever); got != "7" {
			t.Errorf("after %s: got %q, %v", interruption, got, err)
		}
	}
}
