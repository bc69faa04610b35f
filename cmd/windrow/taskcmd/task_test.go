package taskcmd

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestTook_agreesWithTheWebUI(t *testing.T) {
	start := time.Unix(1e9, 0)
	task := wire.Task{StartedAt: wire.Time{Time: start}, FinishedAt: wire.Time{Time: start.Add(28 * time.Second)}, Usage: &wire.Usage{WallMS: 5}}
	if got := took(&task); got != "5ms" {
		t.Errorf("a task took %s, want 5ms", got)
	}
	task.Resumes = 1
	if got := took(&task); got != "28s" {
		t.Errorf("a task that waited took %s, want 28s", got)
	}
}
