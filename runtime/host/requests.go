package host

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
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
			return nil, nil, fmt.Errorf("run %d has an invalid id %q: use a new UUID", i, c.ID)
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
			return nil, fmt.Errorf("the task waits for %q, which is not a run", s)
		}
		d.Wait = append(d.Wait, id)
	}
	return d, nil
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
	return min(started, time.UnixMilli(createdAt(a.ID)).Add(-time.Minute).UnixNano())
}
