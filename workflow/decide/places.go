package decide

import (
	"bufio"
	"bytes"
	"compress/flate"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/queue"
)

// place says where an item of a map runs: its run among the children of the node, and its task in that run. Both count
// from 0. The runs that the node has started come first, then the earlier ones that it keeps.
type place struct{ run, index int }

// maxPlaces limits the bytes of encoded places, so that they fit the decision state.
const maxPlaces = queue.MaxDecisionState / 3

// arrange returns the values of the items that run again, the earlier runs of the others, and the places of all.
func arrange(values []json.RawMessage, kept []*item, before []Child, workflows bool) (again []json.RawMessage, earlier []queue.ID, places []place) {
	places = make([]place, len(kept))
	started := 0 // runs
	for i := range values {
		if kept[i] != nil {
			continue
		}
		places[i] = (place{0, len(again)})
		if workflows {
			places[i] = place{len(again), 0}
		}
		again, started = append(again, values[i]), places[i].run+1
	}
	used := map[*Child][]int{} // the items of each earlier run
	for i, x := range kept {
		if x != nil {
			used[x.child] = append(used[x.child], i)
		}
	}
	for k := range before {
		items := used[&before[k]]
		for _, i := range items {
			places[i].run = started + len(earlier)
			if !workflows {
				places[i].index = int(kept[i].task.Ordinal()) - 1
			}
		}
		if len(items) > 0 {
			earlier = append(earlier, before[k].ID)
		}
	}
	return again, earlier, places
}

// encodePlaces writes the run of each place, and its distance from the last place in that run. Most distances
// are 1, so the result compresses well.
func encodePlaces(places []place) []byte {
	var plain []byte
	last := map[int]int{}
	for _, p := range places {
		plain = binary.AppendVarint(binary.AppendVarint(plain, int64(p.run)), int64(p.index-last[p.run]))
		last[p.run] = p.index
	}
	var b bytes.Buffer
	w, _ := flate.NewWriter(&b, flate.DefaultCompression) // the level is valid, and a buffer accepts everything
	_, _ = w.Write(plain)
	_ = w.Close()
	return b.Bytes()
}

// places returns the place of each item of a map that has this many runs.
func (note *mapState) places(runs int, workflows bool) ([]place, error) {
	places := make([]place, note.Items+note.Removed)
	var r *bufio.Reader
	if note.Places != nil {
		r = bufio.NewReader(flate.NewReader(bytes.NewReader(note.Places)))
	}
	last := make([]int, runs)
	for i := range places {
		p := place{0, i}
		if workflows {
			p = place{i, 0}
		}
		if r != nil {
			run, err1 := binary.ReadVarint(r)
			distance, err2 := binary.ReadVarint(r)
			if err := errors.Join(err1, err2); err != nil {
				return nil, fmt.Errorf("read the places of a map's items: %w", err)
			}
			p = place{int(run), int(distance)}
		}
		if p.run < 0 || p.run >= runs {
			return nil, fmt.Errorf("item %d belongs to run %d, but the map has %d runs", i, p.run, runs)
		}
		if r != nil {
			p.index += last[p.run]
		}
		places[i], last[p.run] = p, p.index
	}
	return places, nil
}
