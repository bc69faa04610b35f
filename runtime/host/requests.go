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
	asks, err := decodeRequests(b)
	if err != nil {
		return err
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

// maxDeferral limits a deferral as JSON, in bytes. Escapes make it longer than what the guest has passed.
const maxDeferral = 4 * frame.MaxRequests

// decodeRequests checks the size of each list before it decodes it, because an entry of three bytes needs many more in memory.
func decodeRequests(b []byte) (asks frame.Requests, err error) {
	if !json.Valid(b) || !utf8.Valid(b) {
		return asks, errors.New("the canvases are not valid JSON")
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if first, _ := d.Token(); first != json.Delim('{') { // valid JSON has no invalid tokens
		return asks, errors.New("the requests are not an object")
	}
	var deferral json.RawMessage
	members := map[json.Token]func() error{
		"children":     func() (err error) { asks.Children, err = decodeChildren(d); return err },
		"defer":        func() error { return d.Decode(&deferral) },
		"state":        func() error { return d.Decode(&asks.State) },
		"interruption": func() error { return d.Decode(&asks.Interruption) },
	}
	for d.More() {
		name, _ := d.Token()
		decode := members[name]
		if decode == nil {
			return asks, fmt.Errorf("unknown or repeated member %.64q", name)
		}
		delete(members, name)
		if err := decode(); err != nil {
			return asks, err
		}
	}
	if len(asks.State) > frame.MaxRequests || len(deferral) > maxDeferral {
		return asks, errors.New("too much state")
	}
	if deferral != nil {
		err = json.Unmarshal(deferral, &asks.Defer)
	}
	return asks, err
}

// decodeChildren reads a list of child runs. With an error, it returns those before it.
func decodeChildren(d *json.Decoder) (children []frame.ChildRun, err error) {
	if first, _ := d.Token(); first != json.Delim('[') {
		return nil, errors.New("the children are not a list")
	}
	for d.More() {
		if len(children) == queue.MaxChildren {
			return children, errors.New("too many children")
		}
		var c frame.ChildRun
		if err := d.Decode(&c); err != nil {
			return children, err
		}
		children = append(children, c)
	}
	_, err = d.Token()
	return children, err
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
		if len(c.Canvas) == 0 || c.Canvas[0] != '{' || !utf8.Valid(c.Canvas) {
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
	if k.seq != seq {
		return nil
	}
	var asks frame.Requests
	asks.Children, _ = decodeChildren(json.NewDecoder(bytes.NewReader(k.text))) // the list has no end
	children, _, _ := readRuns(&asks, oldestChild(a, started), started)         // only a hostile sandbox sends invalid ones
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
