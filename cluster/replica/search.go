package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/windrow-dev/windrow/cluster/state"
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

// severalPairs splits a text such as "id=7 day=2027-01-31" before its last NAME=VALUE.
var severalPairs = regexp.MustCompile(`^([\pL\w.-]+=.*[^, ])[, ]+([\pL\w.-]+=.+)$`)

// words are the parts of a text that one record must contain, folded. JSON can write all other characters as escapes.
type words struct {
	list   [][]byte // longest first
	buffer []byte
}

// wordsOf returns the words of one value in a text such as TASK(NAME=VALUE, …), because its other parts can be stored elsewhere.
func wordsOf(text string) (w words) {
	text = text[strings.LastIndexAny(text, "(=")+1:]
	if end := strings.IndexAny(text, `,\`); end >= 0 {
		text = text[:end]
	}
	isOther := func(c rune) bool {
		return c > unicode.MaxASCII || !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '_'
	}
	for part := range strings.FieldsFuncSeq(text, isOther) {
		w.list = append(w.list, fold([]byte(part)))
	}
	slices.SortFunc(w.list, func(a, b []byte) int { return len(b) - len(a) })
	return w
}

// in reports whether a record contains all words, in any case. It is not safe for concurrent use.
func (w *words) in(record []byte) bool {
	w.buffer = fold(append(w.buffer[:0], record...))
	return !slices.ContainsFunc(w.list, func(word []byte) bool { return !bytes.Contains(w.buffer, word) })
}

// fold sets the bit of lower case in all bytes. That also makes some other bytes equal, which only adds candidates.
func fold(b []byte) []byte {
	rest := b
	for ; len(rest) >= 8; rest = rest[8:] {
		binary.LittleEndian.PutUint64(rest, binary.LittleEndian.Uint64(rest)|0x2020202020202020)
	}
	for i := range rest {
		rest[i] |= 0x20
	}
	return b
}

// sieve selects the tasks and runs that can match, from the records of one kind.
type sieve struct {
	r       reader
	filter  *queue.Filter
	shortID string // the text, if it can be the short form of an id
	last    string // the last of several pairs, or else the text
	words   words
	plans   map[queue.ID]bool // whether the graph of a workflow version can match
}

func (l *lister) newSieve() *sieve {
	s := &sieve{r: l.r, filter: &l.f, last: severalPairs.ReplaceAllString(l.f.Text, "$2"), words: wordsOf(l.f.Text), plans: map[queue.ID]bool{}}
	if text := strings.ToLower(l.f.Text); strings.Trim(text, "0123456789abcdef.-") == "" {
		s.shortID = strings.ReplaceAll(text, "-", "")
	}
	return s
}

// searchedKinds lists the kinds of records that a search reads.
var searchedKinds = []byte{keys.KindLive, keys.KindFinished, keys.KindInput, keys.KindResult, keys.KindGraph, keys.KindEnded}

// selects reports whether the task of a record can match, and whether any task of its run can. A result can be an argument in its run.
func (s *sieve) selects(kind byte, id queue.ID, record []byte) (task, run bool) {
	switch kind {
	case keys.KindInput:
		return s.canMatch(record), false
	case keys.KindResult:
		return false, s.words.in(record)
	case keys.KindGraph:
		return false, s.canMatch(record)
	case keys.KindEnded:
		v, err := state.DecodeRun(record)
		return false, err != nil || s.planCanMatch(v.GraphID)
	}
	has := s.words.in(record)
	if !has && !state.HasError(record) { // the words of an error can be missing in its record
		return id.IsShort(s.shortID), false
	}
	v, result, err := state.DecodeTask(record)
	if err != nil || v.Spec.Namespace != s.filter.Namespace {
		return err != nil, false // the comparison reports the error
	}
	task = s.words.in([]byte(v.Spec.Name())) || v.Contains(s.filter.Text) || s.last != s.filter.Text && v.Contains(s.last)
	return task, has && !v.Run.IsZero() && s.words.in(result)
}

func (s *sieve) canMatch(record []byte) bool { return queue.MayRedact(record) || s.words.in(record) }

func (s *sieve) planCanMatch(plan queue.ID) bool {
	can, known := s.plans[plan]
	if !known && !plan.IsZero() {
		err := s.r.store.Scan(keys.GraphPrefix(plan), nil, false, func(_, part []byte) bool { can = s.canMatch(part); return !can })
		can = can || err != nil
		s.plans[plan] = can
	}
	return can
}

// candidates are the tasks and runs that a scan has selected. It has read all records above floor, or all if that is zero.
type candidates struct {
	ids   []queue.ID // the id of a run stands for all its tasks
	floor queue.ID
	err   error
}

// scan sends the candidates of all records in batches.
func (s *sieve) scan(ctx context.Context, kind byte, records *store.Scanner, to chan<- candidates) {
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
		unwritten, plans = r.machine.Unwritten(), map[queue.ID]queue.ID{}
		r.machine.NewestRuns(1, func(v *workflow.View) bool {
			if v.Workflow != "" {
				plans[v.ID] = v.GraphID
			}
			return false
		})
		return nil
	}, ranges...)
	defer done()
	if err != nil {
		return err
	}
	s := merger{lister: l, sieve: l.newSieve(), end: time.Now().Add(searchTime)}
	for i := range unwritten {
		s.ids = append(s.ids, unwritten[i].ID)
	}
	for run, plan := range plans { // order: sorted later
		if s.sieve.planCanMatch(plan) {
			s.ids = append(s.ids, run)
		}
	}
	var scanning sync.WaitGroup
	defer scanning.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for i, kind := range searchedKinds {
		batches := make(chan candidates, 1)
		s.scans = append(s.scans, scanState{batches, queue.ID(bytes.Repeat([]byte{0xff}, len(queue.ID{})))})
		scanning.Go(func() { l.newSieve().scan(ctx, kind, scans[i], batches) })
	}
	return s.run(ctx)
}

// merger compares the candidates of all scans, newest first.
type merger struct {
	*lister
	sieve *sieve
	end   time.Time
	scans []scanState // those that have not ended
	ids   []queue.ID  // candidates that were not compared yet
}

type scanState struct {
	batches <-chan candidates
	floor   queue.ID
}

func (s *merger) run(ctx context.Context) error {
	for len(s.scans) > 0 {
		known, err := s.advance(ctx)
		if err != nil {
			return err
		}
		for ids := s.takeAbove(known); len(ids) > 0; {
			run, n := ids[0].Run(), 1
			for n < len(ids) && ids[n].Run() == run {
				n++
			}
			if complete, err := s.compareRun(run, ids[:n:n]); complete || err != nil {
				return err
			}
			ids = ids[n:]
		}
		if !known.IsZero() && s.stopsAt(known) {
			return nil
		}
	}
	return nil
}

// advance receives a batch of the scan that is furthest behind. All candidates above the returned id are known then.
func (s *merger) advance(ctx context.Context) (known queue.ID, err error) {
	select {
	case batch := <-s.scans[0].batches:
		s.ids, s.scans[0].floor, err = append(s.ids, batch.ids...), batch.floor, batch.err
	case <-ctx.Done():
	}
	s.scans = slices.DeleteFunc(s.scans, func(x scanState) bool { return x.floor.IsZero() })
	slices.SortFunc(s.scans, func(a, b scanState) int { return b.floor.Compare(a.floor) })
	if len(s.scans) > 0 {
		known = lastOfRun(s.scans[0].floor)
	}
	return known, errors.Join(err, ctx.Err())
}

// takeAbove removes the candidates above an id, and returns them newest first.
func (s *merger) takeAbove(known queue.ID) (ids []queue.ID) {
	s.ids = slices.DeleteFunc(s.ids, func(id queue.ID) bool {
		above := id.Compare(known) > 0
		if above {
			ids = append(ids, id)
		}
		return above
	})
	return newestOnce(ids)
}

// compareRun adds the matching candidates of one run or batch to the page. It reports whether the page is complete.
func (s *merger) compareRun(run queue.ID, ids []queue.ID) (complete bool, err error) {
	if ids[len(ids)-1] == run {
		tasks, err := s.tasksOf(run)
		if err != nil {
			return false, err
		}
		ids = newestOnce(append(ids, tasks...))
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

func newestOnce(ids []queue.ID) []queue.ID {
	slices.SortFunc(ids, func(a, b queue.ID) int { return b.Compare(a) })
	return slices.Compact(ids)
}

// stopsAt ends the page at an id if it is full, or if its time is over.
func (s *merger) stopsAt(id queue.ID) bool {
	if !s.inRange(id) || len(s.found) <= s.f.Limit && time.Now().Before(s.end) {
		return false
	}
	s.floor = id
	return true
}

// tasksOf returns the tasks of a run whose arguments or labels can match.
func (s *merger) tasksOf(run queue.ID) (ids []queue.ID, err error) {
	g, unreadable := s.r.graph(run)
	if v, ok, err := s.r.findRun(run); !ok || v.Namespace != s.f.Namespace { // afterwards, because a deleted run has no graph
		return nil, err
	}
	if unreadable != nil {
		return nil, unreadable
	}
	for ordinal := range g.Tasks() {
		node, _ := g.At(ordinal)
		p := s.r.argumentsInGraph(g, run.Plus(ordinal+1))
		if p.Redact == nil && !slices.ContainsFunc([][]byte{p.Args, p.Kwargs, p.Input, p.Argv, p.Labels}, s.sieve.words.in) {
			continue
		}
		for clears := range g.Clears[node] + 1 {
			ids = append(ids, run.Plus(workflow.PlaceOf(ordinal, clears)+1))
		}
	}
	return ids, nil
}
