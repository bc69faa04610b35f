package host

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// maxClockGap is the maximum difference in milliseconds between the time in a
// child run's id and the start of the attempt. The clock may change while the
// attempt runs.
const maxClockGap = int64(24 * time.Hour / time.Millisecond)

// readRequests adds what an attempt requests beside its result to its outcome. An honest
// child has already validated it, so an error means that the child broke the protocol. Child runs must be
// newer than since, in nanoseconds since 1970.
func readRequests(b []byte, hasRecord bool, since int64, o *queue.Outcome) error {
	var asks frame.Requests
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(&asks); err != nil {
		return err
	}
	if !json.Valid(b) || !utf8.Valid(b) {
		return fmt.Errorf("the canvases are not valid JSON")
	}
	if len(asks.Children) > queue.MaxChildren || len(asks.State) > frame.MaxRequests {
		return errors.New("too many children, or too much state")
	}
	if !slices.Contains([]string{"", queue.ErrRevoked, queue.ErrTimeout}, asks.Interruption) {
		return errors.New("unknown cause of a cancellation")
	}
	if asks.Defer != nil {
		if err := asks.Defer.Check(hasRecord); err != nil {
			return err
		}
	}
	children, wait, err := readRuns(&asks, since, o.Started)
	if err != nil {
		return err
	}
	state, err := readState(asks.State)
	if err != nil {
		return err
	}
	o.Children, o.Defer, o.State = children, wait, state
	o.Interruption = asks.Interruption
	return nil
}

func readState(b []byte) (list []queue.StateChange, err error) {
	if len(b) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(b, &list); err != nil {
		return nil, err
	}
	if len(list) > queue.MaxStateChanges {
		return nil, fmt.Errorf("%d changes of the state", len(list))
	}
	for i := range list {
		if err := list[i].Check(); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// readRuns decodes the child runs and the deferral.
func readRuns(asks *frame.Requests, since, started int64) ([]queue.ChildRun, *queue.Deferral, error) {
	made := map[queue.ID]bool{}
	var children []queue.ChildRun
	for i, c := range asks.Children {
		id, err := queue.ParseID(c.ID)
		if err != nil || !freshRun(id, since, started) || made[id] {
			return nil, nil, fmt.Errorf("run %d has an invalid id %.64q: use a new UUID", i, c.ID)
		}
		if len(c.Canvas) == 0 || c.Canvas[0] != '{' {
			return nil, nil, fmt.Errorf("run %d has no canvas", i)
		}
		made[id] = true
		children = append(children, queue.ChildRun{ID: id, Canvas: c.Canvas})
	}
	if asks.Defer == nil {
		return children, nil, nil
	}
	wait, err := readWait(asks.Defer)
	if err == nil && wait.Replace && (len(wait.Wait) != 1 || !made[wait.Wait[0]] || wait.After != 0) {
		err = fmt.Errorf("a task can be replaced by only one run")
	}
	return children, wait, err
}

func readWait(w *frame.Deferral) (*queue.Deferral, error) {
	d := &queue.Deferral{State: w.State, After: w.After, Replace: w.Replace, Any: w.Any, Signals: w.Signals, Cancelled: w.Cancelled,
		Restartable: w.Restartable}
	for _, s := range w.Wait {
		id, err := queue.ParseID(s)
		if err != nil || id.IsZero() || id != id.Run() {
			return nil, fmt.Errorf("the task waits for %.64q, which is not a run", s)
		}
		d.Wait = append(d.Wait, id)
	}
	var err error
	if w.Cancel != "" {
		d.CancelRun, err = queue.ParseID(w.Cancel)
	}
	if s := w.Send; s != nil && err == nil {
		d.Send = &queue.Signal{Name: s.Name, Value: s.Value}
		d.Send.To, err = queue.ParseID(s.To)
	}
	return d, err
}

// keptChildren holds the children that the running attempt of a sandbox had requested at its last commit.
type keptChildren struct {
	seq  uint64
	text []byte // see frame.OpKeepChildren
}

// add appends a piece, and reports whether the list is within its limit.
func (k *keptChildren) add(seq uint64, piece []byte) bool {
	if k.seq != seq {
		*k = keptChildren{seq: seq, text: []byte{'['}}
	}
	k.text = append(k.text, piece...)
	return len(k.text) <= frame.MaxChildBytes
}

// of returns the children of a killed attempt. The text can end in the middle of one, whose commit has not begun.
func (k *keptChildren) of(seq uint64, a *Attempt, started int64) []queue.ChildRun {
	d := json.NewDecoder(bytes.NewReader(k.text))
	if _, err := d.Token(); err != nil || k.seq != seq {
		return nil
	}
	var asks frame.Requests
	for len(asks.Children) < queue.MaxChildren {
		var c frame.ChildRun
		if d.Decode(&c) != nil || !utf8.Valid(c.Canvas) {
			break
		}
		asks.Children = append(asks.Children, c)
	}
	children, _, _ := readRuns(&asks, oldestChild(a, started), started) // only a hostile sandbox sends invalid ones
	return children
}

// freshRun reports whether an id can belong to a run that was created during
// the attempt. An older id could overwrite an existing run.
func freshRun(id queue.ID, since, started int64) bool {
	const ms = int64(time.Millisecond)
	return id == id.Run() && id[6]>>4 == 7 && id[8]>>6 == 2 && since/ms-1 <= createdAt(id) && createdAt(id) <= started/ms+maxClockGap
}

// createdAt returns the time in an id, in milliseconds since 1970.
func createdAt(id queue.ID) int64 { return int64(binary.BigEndian.Uint64(id[:8]) >> 16) }

// oldestChild returns the earliest time of an attempt's child runs. With marks, it reports those of earlier attempts, on other nodes.
func oldestChild(a *Attempt, started int64) int64 {
	if a.Record == nil {
		return started
	}
	return min(started, time.UnixMilli(createdAt(cmp.Or(a.BegunBy, a.ID))).Add(-time.Minute).UnixNano())
}
