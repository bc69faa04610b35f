package state

import (
	"bytes"
	"maps"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// refusing is a sink that panics at some records of finished tasks and runs.
type refusing struct {
	memory
	odd byte // 0 refuses none
}

func (s refusing) Put(k, v []byte) {
	if s.odd != 0 && (k[0] == keys.KindFinished || k[0] == keys.KindEnded) && k[len(k)-1]%s.odd == 1 {
		panic("refused")
	}
	s.memory.Put(k, v)
}

// survivor is a machine that is rebuilt after each panic, as on a server.
type survivor struct {
	t     *rapid.T
	m     *Machine
	sink  refusing
	saved memory // the newest checkpoint
	from  int    // number of entries in saved
	log   [][]byte
	skips map[int]*Isolation
}

func newSurvivor(t *rapid.T, odd byte) *survivor {
	s := &survivor{t: t, sink: refusing{memory{}, odd}, saved: memory{}, skips: map[int]*Isolation{}}
	s.m = New(s.sink)
	return s
}

func (s *survivor) apply(entry []byte) Applied {
	s.log = append(s.log, entry)
	out, ok := attempt(func() Applied { return s.m.Apply(uint64(len(s.log)), bytes.Clone(entry)) })
	if ok {
		return out
	}
	b := s.m.Rebuild()
	defer b.End()
	for {
		at, out := s.replay(b)
		if at < 0 {
			return out
		}
		if s.skips[at] == nil {
			s.skips[at] = &Isolation{}
		}
		if !b.Blame(s.skips[at]) {
			s.t.Fatalf("entry %d panics without any of its parts", at+1)
		}
	}
}

func (s *survivor) replay(b Rebuild) (at int, out Applied) {
	clear(s.sink.memory)
	maps.Copy(s.sink.memory, s.saved)
	if err := b.Load(scanOf(s.sink.memory)); err != nil {
		s.t.Fatal(err)
	}
	for i := s.from; i < len(s.log); i++ {
		var ok bool
		if out, ok = attempt(func() Applied {
			defer b.WriteChanges()
			return b.Apply(uint64(i+1), bytes.Clone(s.log[i]), s.skips[i])
		}); !ok {
			return i, out
		}
	}
	return -1, out
}

func (s *survivor) flows() []workflow.View {
	s.m.sink = s.sink.memory
	defer func() { s.m.sink = s.sink }()
	return flowsOf(s.m)
}

func (s *survivor) checkpoint() {
	s.m.WriteChanges()
	s.saved, s.from = maps.Clone(s.sink.memory), len(s.log)
}

func attempt(do func() Applied) (out Applied, ok bool) {
	defer func() { ok = recover() == nil }()
	return do(), true
}

// TestIsolation_sameOnAllServers lets commands, timers and jobs panic. Two
// servers with different checkpoints must leave out the same parts and
// continue.
func TestIsolation_sameOnAllServers(t *testing.T) {
	isolated := 0
	rapid.Check(t, func(rt *rapid.T) {
		odd := byte(rapid.IntRange(2, 5).Draw(rt, "odd"))
		a, b := newSurvivor(rt, odd), newSurvivor(rt, odd)
		g := &generator{t: rt, verbs: allVerbs, parts: map[queue.ID]uint32{}, dead: func() []queue.ID { return deadOf(a.m) },
			deciding: func() []queue.View { return a.m.Deciding() }, schedules: func() []workflow.ScheduleView { return a.m.Schedules("") },
			hooks: func() []command.Outbox { return outboxes(a.m) }, flows: func() []workflow.View { return a.flows() },
			ended: func(id queue.ID) *command.EndedRun { return endedOf(a.sink.memory, a.m, id) }}
		now := int64(1e18)
		entry := firstEntry(Version)
		for range rapid.IntRange(1, 60).Draw(rt, "entries") {
			x, y := a.apply(entry), b.apply(entry)
			if !reflect.DeepEqual(x, y) {
				rt.Fatalf("entry %d differs:\n%s\n%s", len(a.log), show(x), show(y))
			}
			g.saw(x)
			if rapid.IntRange(0, 3).Draw(rt, "checkpoint") == 0 {
				b.checkpoint()
			}
			now += rapid.Int64Range(0, 20e9).Draw(rt, "time")
			entry = entryOf(now, g.command(), g.command(), g.command())
		}
		isolated += len(a.skips)
		a.m.WriteChanges()
		b.m.WriteChanges()
		if !maps.EqualFunc(a.sink.memory, b.sink.memory, bytes.Equal) {
			rt.Fatalf("stored bytes differ: %s", difference(a.sink.memory, b.sink.memory))
		}
	})
	if isolated == 0 {
		t.Error("nothing was isolated")
	}
	t.Logf("%d entries isolated", isolated)
}

// brokenJob panics each time it runs, because no part handles it.
type brokenJob struct{}

func (brokenJob) place() uint64 { return 0 }

func TestIsolation_tasksRunBesideABrokenJob(t *testing.T) {
	r := newRig(t)
	r.worker("w", 10)
	r.m.work.add(brokenJob{})
	if _, ok := attempt(func() Applied { return r.entry(&command.Continue{}) }); ok {
		t.Fatal("the job did not run")
	}
	skip, b := &Isolation{}, r.m.Rebuild()
	b.Blame(skip)
	b.Apply(r.index, entryOf(r.now, &command.Continue{}), skip)
	b.End()

	if a := r.submit(1, nil); len(a.Effects.Assigned) != 1 {
		t.Errorf("isolated %+v, assigned %+v", skip, a.Effects.Assigned)
	}
	if due, _ := r.m.Due(); due != r.now+stalledPause {
		t.Errorf("the job is tried again after %d ns", due-r.now)
	}
	r.reload()
	if _, rest := r.m.jobsPaused(); !rest {
		t.Error("a restarted server would run the job")
	}
	r.now += stalledPause
	r.do(&command.Continue{})
	if _, rest := r.m.jobsPaused(); rest {
		t.Error("jobs are never tried again")
	}
}
