//go:build linux

package endtoend

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// restFor is the time for the node to free memory after its last task.
const restFor = time.Minute

// finished measures the cost of one million finished tasks, or of the number in
// -tasks. It measures the peak memory, the memory a minute later and after a
// restart, and the disk space.
func finished(ctx context.Context, b *bench) error {
	n, err := b.start(ctx)
	if err != nil {
		return err
	}
	b.note("idle node: resident memory", n.memory("VmRSS"), "MiB")
	named := func(what string) string { return fmt.Sprintf("%d finished tasks: %s", b.tasks, what) }
	begun, body := time.Now(), batchOf(call, 10_000)
	for range b.tasks / 10_000 {
		if err := n.send("POST", "/v1/tasks/batch", "application/x-ndjson", body); err != nil {
			return err
		}
	}
	if err := n.idle("default"); err != nil {
		return err
	}
	b.note(named("rate"), float64(b.tasks)/time.Since(begun).Seconds(), "/s")
	b.note(named("most resident memory"), n.memory("VmHWM"), "MiB")
	b.noteMemory(named("just after the last"), n)
	<-time.After(restFor)
	b.aim = "≤ 200 MiB"
	b.noteMemory(named("a minute later"), n)
	b.aim = "–"
	b.note(named("data folder"), n.disk(), "MiB")
	if err := n.reads(b, named("read one")); err != nil {
		return err
	}
	n.Kill()
	if err := n.start(ctx); err != nil {
		return err
	}
	<-time.After(restFor)
	b.noteMemory(named("a minute after a restart"), n)
	return nil
}

// noteMemory records a node's resident memory, and the part that is not backed
// by files.
func (b *bench) noteMemory(name string, n *node) {
	b.note(name+", resident", n.memory("VmRSS"), "MiB")
	b.note(name+", not from files", n.memory("RssAnon"), "MiB")
}

// reads reads 1,000 finished tasks, each one once.
func (n *node) reads(b *bench, name string) error {
	text, err := n.get("/v1/tasks?limit=1000&state=success")
	if err != nil {
		return err
	}
	var page wire.List[wire.Task]
	if err := json.Unmarshal(text, &page); err != nil {
		return fmt.Errorf("list: %w: %.300s", err, text)
	}
	times := make([]time.Duration, 0, len(page.Items))
	for i := range page.Items {
		begun := time.Now()
		if _, err := n.get("/v1/tasks/" + page.Items[i].ID); err != nil {
			return err
		}
		times = append(times, time.Since(begun))
	}
	if len(times) == 0 {
		return fmt.Errorf("no finished task is listed: %.300s", text)
	}
	b.percentiles(name, times)
	return nil
}

// memory returns a value of the process's status in MiB.
func (n *node) memory(field string) float64 {
	return float64(n.Memory(field)) / (1 << 20)
}
