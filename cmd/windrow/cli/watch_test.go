package cli

import (
	"bytes"
	"encoding/json"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestWatched verifies that the log is shown above the progress line,
// completely and without remains of that line.
func TestWatched(t *testing.T) {
	say := func(kind, text, progress string) *windrow.TaskUpdate {
		return &windrow.TaskUpdate{Type: kind, TaskUpdate: wire.TaskUpdate{Text: text, Progress: json.RawMessage(progress)}}
	}
	list := []*windrow.TaskUpdate{say("log", "one\n\x1b[31mtw", ""), say("progress", "", "1"), say("log", "o\n", ""), say("progress", "", "2"),
		say("log", "three", "")}
	for _, c := range []struct {
		terminal, log bool
		want          string
	}{
		{true, true, "one\n[31mtw\n1\r\x1b[Ko\n1\r\x1b[K2\r\x1b[Kthree\n2\r\x1b[K"},
		{true, false, "\r\x1b[K1\r\x1b[K2\r\x1b[K"},
		{false, true, "one\n\x1b[31mtwo\nthree"},
		{false, false, ""},
	} {
		var b bytes.Buffer
		w := &TaskWatcher{Out: &b, Terminal: c.terminal, Log: c.log}
		for _, n := range list {
			if err := w.show(n); err != nil {
				t.Fatal(err)
			}
		}
		w.Clear()
		if b.String() != c.want {
			t.Errorf("%+v: %q, want %q", c, b.String(), c.want)
		}
	}
}
