package replica

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// A search has no index, so that tasks pay nothing for it. It scans each kind of record that can contain the text, in
// parallel and without decoding, for words of the text. Only the tasks of the records that have them are read and compared.
//
// Records with redacted values are always compared. Otherwise the duration of a search would reveal these values.

const (
	searchTime  = 2 * time.Second // for one page; the cursor continues after it
	searchBatch = 4096            // records that a scan reads ahead
)

// candidates are the tasks and runs that a scan has selected. It has read all records above floor, or all if that is zero.
type candidates struct {
	ids   []queue.ID // the id of a run stands for all its tasks
	floor queue.ID
	err   error
}

// scan sends the candidates of all records in batches.
func (s *prefilter) scan(ctx context.Context, kind byte, records *store.Scanner, to chan<- candidates) {
	var batch candidates
	send := func() bool {
		select {
		case to <- batch:
			batch = candidates{}
			return true
		case <-ctx.Done():
			return false
		}
	}
	seen := 0
	batch.err = records.Each(func(key, record []byte) bool {
		id := queue.ID(key[1:])
		task, run := s.selects(kind, id, record)
		if task {
			batch.ids = append(batch.ids, id)
		}
		if run {
			batch.ids = append(batch.ids, id.Run())
		}
		seen++
		if seen%searchBatch != 0 {
			return true
		}
		batch.floor = id
		return send()
	})
	batch.floor = queue.ID{}
	send()
}

// lastOfRun returns an id above those of all tasks that share a run or a batch with id.
func lastOfRun(id queue.ID) queue.ID { return id.Run().Plus(math.MaxUint32) }

// search finds the tasks that contain the text of the filter.
func (l *lister) search(ctx context.Context) error {
	ranges := make([]store.Range, len(searchedKinds))
	for i, kind := range searchedKinds {
		ranges[i] = store.Range{Prefix: keys.Prefix(kind), Reverse: true}
		if !l.f.Before.IsZero() {
			ranges[i].From = keys.ByID(kind, lastOfRun(l.f.Before))
		}
	}
	var unwritten []queue.View
	var plans map[queue.ID]queue.ID // of unfinished workflow runs
	scans, done, err := l.r.openScans(func(r reader) error {
		unwritten = r.machine.Unwritten()
		plans = map[queue.ID]queue.ID{}
		r.machine.NewestRuns(1, func(v *workflow.View) bool {
			if v.Workflow != "" {
				plans[v.ID] = v.GraphID
			}
			return false // select none, so that the limit is never reached and all runs are visited
		})
		return nil
	}, ranges...)
	defer done()
	if err != nil {
		return err
	}
	// The scans only see the store, so the first candidates come from memory.
	s := merger{lister: l, prefilter: l.newPrefilter(), deadline: time.Now().Add(searchTime)}
	for i := range unwritten {
		s.ids = append(s.ids, unwritten[i].ID)
	}
	for run, plan := range plans { // order: sorted later
		if s.prefilter.planCanMatch(plan) {
			s.ids = append(s.ids, run)
		}
	}
	var scanning sync.WaitGroup
	defer scanning.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	highestID := queue.ID(bytes.Repeat([]byte{0xff}, len(queue.ID{})))
	for i, kind := range searchedKinds {
		batches := make(chan candidates, 1)
		s.scans = append(s.scans, scanState{batches: batches, floor: highestID})
		scanning.Go(func() { l.newPrefilter().scan(ctx, kind, scans[i], batches) })
	}
	return s.run(ctx)
}

// merger compares the candidates of all scans, newest first.
//
// The scans move from high ids to low ones at different speeds. If the scan of inputs has reached run 40, but the scan of
// results only run 70, a candidate in run 50 must wait: the results may still add one in run 60. Run 70 must wait too,
// because any of its remaining records can select all its tasks. The watermark is then the highest possible id in run 70.
//
// Invariant: all candidates above the watermark have been received, and only those are compared. So a page can end at any
// compared id, and the next page continues below it without missing a task.
type merger struct {
	*lister
	prefilter *prefilter
	deadline  time.Time
	scans     []scanState // those that have not ended, highest floor first
	ids       []queue.ID  // candidates that were not compared yet
}

type scanState struct {
	batches <-chan candidates
	floor   queue.ID
}

func (s *merger) run(ctx context.Context) error {
	for len(s.scans) > 0 {
		watermark, err := s.advance(ctx)
		if err != nil {
			return err
		}
		for ids := s.takeAbove(watermark); len(ids) > 0; {
			run := ids[0].Run()
			n := 1 // the candidates of a run are adjacent
			for n < len(ids) && ids[n].Run() == run {
				n++
			}
			if complete, err := s.compareRun(run, ids[:n:n]); complete || err != nil {
				return err
			}
			ids = ids[n:]
		}
		if !watermark.IsZero() && s.stopsAt(watermark) {
			return nil
		}
	}
	return nil
}

// advance receives a batch from the scan that is furthest behind. It returns the new watermark, which is zero once all scans have ended.
func (s *merger) advance(ctx context.Context) (watermark queue.ID, err error) {
	select {
	case batch := <-s.scans[0].batches:
		s.ids = append(s.ids, batch.ids...)
		s.scans[0].floor = batch.floor
		err = batch.err
	case <-ctx.Done():
	}
	s.scans = slices.DeleteFunc(s.scans, func(x scanState) bool { return x.floor.IsZero() })
	slices.SortFunc(s.scans, func(a, b scanState) int { return b.floor.Compare(a.floor) })
	if len(s.scans) > 0 {
		watermark = lastOfRun(s.scans[0].floor)
	}
	return watermark, errors.Join(err, ctx.Err())
}

// takeAbove removes the candidates above an id, and returns them newest first.
func (s *merger) takeAbove(watermark queue.ID) (ids []queue.ID) {
	s.ids = slices.DeleteFunc(s.ids, func(id queue.ID) bool {
		above := id.Compare(watermark) > 0
		if above {
			ids = append(ids, id)
		}
		return above
	})
	return distinctNewestFirst(ids)
}

// compareRun adds the matching candidates of one run or batch to the page. It reports whether the page is complete.
func (s *merger) compareRun(run queue.ID, ids []queue.ID) (complete bool, err error) {
	if ids[len(ids)-1] == run { // the run itself is a candidate; its id is below those of its tasks
		tasks, err := s.tasksOf(run)
		if err != nil {
			return false, err
		}
		ids = distinctNewestFirst(append(ids, tasks...))
	}
	for _, id := range ids {
		if !s.inRange(id) {
			continue
		}
		v, _, ok, err := s.r.find(id)
		if ok {
			s.take(v)
		}
		if err != nil || s.stopsAt(id) {
			return true, err
		}
	}
	return false, nil
}

func distinctNewestFirst(ids []queue.ID) []queue.ID {
	slices.SortFunc(ids, func(a, b queue.ID) int { return b.Compare(a) })
	return slices.Compact(ids)
}

// stopsAt ends the page at an id if it is full, or if its time is over.
func (s *merger) stopsAt(id queue.ID) bool {
	canContinue := len(s.found) <= s.f.Limit && time.Now().Before(s.deadline)
	if canContinue || !s.inRange(id) {
		return false
	}
	s.floor = id
	return true
}

// tasksOf returns the tasks of a run whose arguments or labels can match.
func (s *merger) tasksOf(run queue.ID) (ids []queue.ID, err error) {
	g, graphErr := s.r.graph(run)
	if v, ok, err := s.r.findRun(run); !ok || v.Namespace != s.f.Namespace { // afterwards, because a deleted run has no graph
		return nil, err
	}
	if graphErr != nil {
		return nil, graphErr
	}
	for ordinal := range g.Tasks() {
		node, _ := g.At(ordinal)
		// A task's id is the run's id plus its place plus one.
		p := s.r.argumentsInGraph(g, run.Plus(ordinal+1))
		if p.Redact == nil && !slices.ContainsFunc([][]byte{p.Args, p.Kwargs, p.Input, p.Argv, p.Labels}, s.prefilter.words.allIn) {
			continue
		}
		for clears := range g.Clears[node] + 1 { // each clear has given the node a new task
			ids = append(ids, run.Plus(workflow.PlaceOf(ordinal, clears)+1))
		}
	}
	return ids, nil
}
