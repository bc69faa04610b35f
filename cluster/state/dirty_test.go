package state

import (
	"encoding/binary"
	"maps"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
)

// counting counts the records that it is given.
type counting struct {
	memory
	puts *int
}

func (c counting) Put(k, v []byte) {
	*c.puts++
	c.memory.Put(k, v)
}

// TestWriteSomeChanges_boundsEachPart changes tasks all the time while it writes them.
// Nothing may wait long for a part, and the last one must come.
func TestWriteSomeChanges_boundsEachPart(t *testing.T) {
	const waiting, changing, others, limit = 20_000, 100, 10, 512 // others are records of queues and the like
	puts := 0
	r := newRig(t)
	r.m.entry = entry.New(counting{r.sink, &puts})
	r.submitMany(0, waiting)
	for part, last := 0, false; !last; part++ {
		if part > waiting/limit+1 {
			t.Fatalf("no end after %d parts", part)
		}
		puts = 0
		last = r.m.WriteSomeChanges(limit)
		if limit := limit + 2*changing + others; puts > limit {
			t.Fatalf("part %d has %d records, more than %d", part, puts, limit)
		}
		if !last {
			r.submitMany(waiting+part*changing, changing)
		}
	}
	written := maps.Clone(r.sink)
	r.m.WriteChanges()
	if !maps.EqualFunc(written, r.sink, func(a, b []byte) bool { return string(a) == string(b) }) {
		t.Errorf("after the last part there was more to write: %s", difference(written, r.sink))
	}
}

// manyID returns one of very many task ids.
func manyID(n int) queue.ID {
	id := id(0)
	binary.BigEndian.PutUint32(id[12:], uint32(n))
	return id
}

// submitMany submits n tasks that are numbered from first on.
func (r *rig) submitMany(first, n int) {
	r.t.Helper()
	for end := first + n; first < end; first += min(1000, end-first) {
		calls := command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
		for i := first; i < min(first+1000, end); i++ {
			calls.List = append(calls.List, command.Call{ID: manyID(i), Payload: (&queue.Payload{}).Append(nil)})
		}
		r.do(&command.Submit{Namespace: "default", Calls: calls})
	}
}
