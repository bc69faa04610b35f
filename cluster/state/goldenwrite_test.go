package state

import (
	"bytes"
	"compress/gzip"
	"errors"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// writeGolden writes the checksum of the newest version's log. It writes the
// log itself only if its coverage is incomplete or it cannot be replayed.
func writeGolden(t *testing.T) {
	if Version <= released {
		t.Fatalf("version %d is released: its golden log must not change. Raise state.Version and branch on it", Version)
	}
	name := goldenName(Version)
	if _, err := os.Stat(name + ".log.gz"); err == nil {
		if got, ok := completeGolden(t); ok {
			t.Log("the log is complete: only its sum is written")
			writeGoldenFile(t, name+".sum", []byte(got+"\n"))
			return
		}
	}
	w := &goldenWriter{t: t, sink: memory{}, seen: coverage{}, now: 1e18}
	w.m = New(w.sink)
	w.write()
	w.m.WriteChanges()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(codec.Encode(&w.log))
	if err := errors.Join(err, z.Close()); err != nil {
		t.Fatal(err)
	}
	writeGoldenFile(t, name+".log.gz", packed.Bytes())
	writeGoldenFile(t, name+".sum", []byte(sum(w.sink)+"\n"))
	t.Logf("a new log of %d entries", w.index)
}

func writeGoldenFile(t *testing.T, name string, b []byte) {
	t.Helper()
	if err := os.WriteFile(name, b, 0o644); err != nil {
		t.Fatal(err)
	}
}

// completeGolden returns the checksum of the newest log if its coverage is
// still complete.
func completeGolden(t *testing.T) (sum string, ok bool) {
	defer func() {
		if p := recover(); p != nil {
			t.Logf("the log cannot be replayed: %v", p)
			ok = false
		}
	}()
	sum, seen := replayGolden(readGolden(t, Version))
	return sum, len(missing(t, seen)) == 0
}

// goldenWriter writes a log that uses everything that commands can do.
type goldenWriter struct {
	t     *testing.T
	log   [][]byte
	m     *Machine
	sink  memory
	seen  coverage
	index uint64
	now   int64
	n     byte // of the last id in the story
}

// add writes and applies an entry.
func (w *goldenWriter) add(entry []byte) Applied {
	w.index++
	w.log = append(w.log, entry)
	defer func() {
		if p := recover(); p != nil { // the machine stays locked, so rapid must not continue
			w.t.Fatalf("entry %d panics: %v\n%s", w.index, p, debug.Stack())
		}
	}()
	a := w.m.Apply(w.index, bytes.Clone(entry))
	w.seen.addEntry(entry, a.Results)
	return a
}

// minGolden is the minimum length of a golden log in entries. maxGolden is
// the limit for reaching complete coverage.
const (
	minGolden = 400
	maxGolden = 3000
)

// write adds the story and then random commands, some with more fields set,
// until the coverage is complete.
func (w *goldenWriter) write() {
	w.add(firstEntry(Version))
	w.tellStory()
	rapid.Custom(func(rt *rapid.T) int {
		g := w.generator(rt)
		more := &enricher{random: rand.New(rand.NewPCG(1, 2)), seen: w.seen}
		for w.index < minGolden || w.index < maxGolden && len(missing(w.t, w.seen)) > 0 {
			w.now += rapid.Int64Range(0, 1e9).Draw(rt, "time")
			entry := entryOf(w.now, g.command(), g.command())
			if w.index%3 > 0 { // the other entries keep the cluster running
				entry = more.enrich(entry, w.now)
			}
			g.saw(w.add(entry))
		}
		return 0
	}).Example(1)
}

// goldenVerbs lists the commands of the random part. Settings of namespaces are
// left to the story, because a stopped namespace would stop everything else. So are
// uploads and the audit log, which leave less room for the rest.
var goldenVerbs = append([]string{"map", "control", "control", "note"},
	slices.DeleteFunc(slices.Clone(allVerbs), func(v string) bool {
		return v == "space" || v == "upload" || v == "audit" || v == "reencrypt" || v == "token"
	})...)

func (w *goldenWriter) generator(rt *rapid.T) *generator {
	return &generator{t: rt, verbs: goldenVerbs, parts: map[queue.ID]uint32{},
		unfinished: func() []workflow.View { return w.m.Runs() },
		dead:       func() []queue.ID { return deadOf(w.m) },
		deciding:   func() []queue.View { return w.m.Deciding() },
		schedules:  func() []workflow.ScheduleView { return w.m.Schedules("") },
		hooks:      func() []command.Outbox { return outboxes(w.m) },
		flows:      func() []workflow.View { return flowsOf(w.m) },
		ended:      func(id queue.ID) *command.EndedRun { return endedOf(w.sink, w.m, id) }}
}
