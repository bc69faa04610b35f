package queue

import "testing"

// TestSizes_fitTogether proves how the limits depend on each other.
func TestSizes_fitTogether(t *testing.T) {
	const overhead = 16 << 10 // envelopes, names, numbers
	for _, c := range []struct {
		what      string
		low, high int
	}{
		{"an outcome travels in one command, beside a worker's limit and what it hands back", MaxOutcome + 2*overhead, MaxProposal},
		{"the parts of an outcome fit it", MaxInline + LogTail + MaxProgress + MaxError + MaxRequests + 1000*16 + outcomeOverhead, MaxOutcome},
		{"a full report fits one command", ReportSize + overhead, MaxProposal},
		{"a full report and one more outcome fit one command", ReportSize + MaxOutcome + overhead, MaxProposal},
		{"a command that is split fits an entry", CommandSize, EntrySize},
		{"a part of a graph travels in one command", MaxGraphPart + overhead, MaxProposal},
		{"a part of a graph is one record", MaxGraphPart, MaxRecord},
		{"a document travels in one command", MaxDocument + overhead, MaxProposal},
		{"a document is one record", MaxDocument + overhead, MaxRecord},
		{"a workflow's definition is a document", CommandSize, MaxDocument},
		{"a run's parameters travel in one command", MaxRunMeta, CommandSize},
		{"a run with all its signals is one record", MaxRunMeta + MaxSignals + 10_000*10 + overhead, MaxRecord},
		{"how nodes ended is one record", MaxNodeNames + 10_000*3 + overhead, MaxRecord},
		{"a note is one record", MaxDecisionState + 1000*16, MaxRecord},
		{"a note travels with other decisions", MaxDecisionState + MaxInline + overhead, MaxProposal},
		{"a task that waits is one record", MaxError + 2*MaxInline + MaxTaskBlobs*73 + 1000*16 + 3*100*256 + overhead, MaxRecord},
		{"an attempt is one record", MaxError + LogTail + MaxProgress + overhead, MaxRecord},
		{"a deferral is one record", MaxInline + 1000*16 + overhead, MaxRecord},
	} {
		if c.low > c.high {
			t.Errorf("%s: %d bytes are more than %d", c.what, c.low, c.high)
		}
	}
}
