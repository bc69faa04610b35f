package lead

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// TestSplit_fitsTheLog splits valid and invalid reports. Each command fits the
// log, and no result is lost.
func TestSplit_fitsTheLog(t *testing.T) {
	large := func(n int) queue.Outcome { return queue.Outcome{OK: true, Result: make([]byte, n)} }
	meta := command.TaskResult{Runs: []command.NewRun{{Meta: make([]byte, 200<<10)}}}
	var results []command.TaskResult
	for i := range 300 {
		r := command.TaskResult{Outcome: queue.Outcome{OK: true, Progress: make([]byte, queue.MaxProgress)}}
		switch {
		case i%50 == 7:
			r = meta
		case i == 100:
			r.Outcome = large(queue.MaxOutcome)
		case i == 200:
			r.Outcome = large(queue.MaxProposal)
		}
		r.ID = queue.ID{15: 1}.Plus(uint32(i + 1))
		results = append(results, r)
	}
	seen, failed := 0, 0
	for len(results) > 0 {
		var part []command.TaskResult
		part, results = split(results)
		if n := command.SizeOf(&command.Complete{Results: part}); len(part) == 0 || n > queue.MaxProposal || len(part) > 1 && n > queue.CommandSize {
			t.Fatalf("%d results in %d bytes", len(part), n)
		}
		for i := range part {
			seen++
			if part[i].ID != (queue.ID{15: 1}).Plus(uint32(seen)) {
				t.Fatalf("result %d is that of %s", seen, part[i].ID)
			}
			if e := part[i].Outcome.Error; e != nil {
				failed++
				if seen != 201 || e.Type != queue.ErrOutputTooLarge {
					t.Errorf("result %d: %+v", seen, e)
				}
			}
		}
	}
	if seen != 300 || failed != 1 {
		t.Errorf("%d results, %d of them failures", seen, failed)
	}
}
