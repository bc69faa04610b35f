package submit

import (
	"context"
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// narrow is a proposer that refuses entries that are too large for the log.
type narrow struct{ got []command.Command }

func (n *narrow) Propose(_ context.Context, cmds ...command.Command) ([]command.Result, error) {
	size := 0
	for _, c := range cmds {
		size += command.SizeOf(c)
	}
	if size > queue.MaxProposal {
		return nil, fmt.Errorf("%d bytes are too large for the log", size)
	}
	n.got = append(n.got, cmds...)
	return make([]command.Result, len(cmds)), nil
}

// TestProposeAll_fitsTheLog fires 100 schedules at the same time. Their runs
// have the largest possible parameters.
func TestProposeAll_fitsTheLog(t *testing.T) {
	var cmds []command.Command
	for i := range command.MaxFires {
		cmds = append(cmds, &command.Fire{Namespace: "default", Name: fmt.Sprint("s", i), Meta: make([]byte, queue.MaxRunMeta+queue.MaxInline)})
	}
	var p narrow
	results, err := ProposeAll(t.Context(), &p, cmds)
	if err != nil || len(results) != len(cmds) || len(p.got) != len(cmds) {
		t.Fatalf("%d results, %d commands, %v", len(results), len(p.got), err)
	}
	for i := range cmds {
		if p.got[i] != cmds[i] {
			t.Fatalf("command %d is out of order", i)
		}
	}
}

func TestNewID_grows(t *testing.T) {
	last := NewID()
	for range 100_000 {
		id := NewID()
		if id.Compare(last) <= 0 {
			t.Fatalf("%s came after %s", id, last)
		}
		if id[6]>>4 != 7 || id[8]>>6 != 2 || id[12]>>7 != 0 {
			t.Fatalf("%s", id)
		}
		last = id
	}
}
