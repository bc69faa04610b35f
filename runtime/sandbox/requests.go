package sandbox

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// sideRequests contains what an attempt has requested beside its result.
type sideRequests struct {
	children []byte // objects separated by commas
	count    int    // of the children
	kept     int    // bytes of children that the parent has
	wait     []byte // deferral; nil if there is none
	state    stateChanges
}

// bytesLeft returns how many bytes are left for the deferral and the state.
func (a *sideRequests) bytesLeft() int {
	return frame.MaxRequests - requestsOverhead - len(a.wait) - a.state.size
}

// requestsOverhead is the size in bytes of the JSON around the parts of frame.Requests.
const requestsOverhead = 96

// errAsks reports that the requests of one attempt exceed their limit.
var errAsks = fmt.Errorf(
	"an attempt can request at most %d KiB of waits and state in total: pass large values as blobs, or request less", frame.MaxRequests>>10)

var errChildren = fmt.Errorf("a task can start at most %d children with %d MiB in total between two waits: call sleep(0) in between, or start a group",
	queue.MaxChildren, frame.MaxChildBytes>>20)

// childOverhead is the size in bytes of the JSON around a canvas.
const childOverhead = 64

// spawn adds a child run. It creates the id here, because the guest needs it
// immediately.
func (a *sideRequests) spawn(canvas []byte) (id string, err error) {
	if a.count >= queue.MaxChildren || len(a.children)+len(canvas)+childOverhead > frame.MaxChildBytes {
		return "", errChildren
	}
	if err := isCanvas(canvas); err != nil {
		return "", err
	}
	id = runID(time.Now()).String()
	b := a.children
	if len(b) > 0 {
		b = append(b, ',')
	}
	b = append(append(append(b, `{"id":"`...), id...), `","canvas":`...)
	a.children = append(append(b, canvas...), '}')
	a.count++
	return id, nil
}

// isCanvas only checks that the bytes can be transferred. The leader validates
// the canvas, because it knows the modules.
func isCanvas(b []byte) error {
	if !utf8.Valid(b) || !json.Valid(b) || !bytes.HasPrefix(bytes.TrimLeft(b, " \t\r\n"), []byte("{")) {
		return errors.New(`a canvas must be a JSON object, such as {"group": [{"task": "MODULE.TASK"}]}`)
	}
	return nil
}

// pause adds a deferral.
func (a *sideRequests) pause(arg []byte) error {
	var asked struct {
		State json.RawMessage `json:"state"`
		Wait  []queue.ID      `json:"wait"`
		After json.RawMessage `json:"after"`
	}
	if err := decodeStrictly(arg, &asked); err != nil {
		return fmt.Errorf(`DEFER accepts {"state": ANY, "wait": [RUN ID, …], "after": DURATION}: %w`, err)
	}
	return a.addDeferral(&frame.Deferral{State: asked.State}, asked.Wait, asked.After, false)
}

// waitFor adds the deferral of a function that continues where it is.
func (a *sideRequests) waitFor(arg []byte) error {
	var asked struct {
		Runs        []queue.ID      `json:"runs"`
		Any         bool            `json:"any"`
		Signals     []string        `json:"signals"`
		After       json.RawMessage `json:"after"`
		Cancelled   bool            `json:"cancelled"`
		Restartable bool            `json:"restartable"`
		Cancel      queue.ID        `json:"cancel"`
		Send        *frame.Signal   `json:"send"`
	}
	if err := decodeStrictly(arg, &asked); err != nil {
		return fmt.Errorf(`WAIT accepts {"runs": [RUN ID, …], "any": BOOL, "signals": [NAME, …], "after": DURATION, "cancelled": BOOL, `+
			`"cancel": RUN ID, "send": {"to": ID, "name": NAME, "value": ANY}}: %w`, err)
	}
	w := &frame.Deferral{Any: asked.Any, Signals: asked.Signals, Cancelled: asked.Cancelled, Restartable: asked.Restartable, Send: asked.Send}
	if !asked.Cancel.IsZero() {
		w.Cancel = asked.Cancel.String()
	}
	if w.Send != nil {
		if _, err := queue.ParseID(w.Send.To); err != nil {
			return fmt.Errorf("cannot send a signal to %.64q: use the id that Windrow has given to the task", w.Send.To)
		}
	}
	return a.addDeferral(w, asked.Runs, asked.After, true)
}

func decodeStrictly(arg []byte, to any) error {
	d := json.NewDecoder(bytes.NewReader(arg))
	d.DisallowUnknownFields()
	err := d.Decode(to)
	if err == nil && !(json.Valid(arg) && utf8.Valid(arg)) {
		err = errors.New("there is text after it, or it is not valid UTF-8")
	}
	return err
}

func (a *sideRequests) addDeferral(w *frame.Deferral, runs []queue.ID, duration json.RawMessage, hasRecord bool) error {
	after, err := pauseOf(duration)
	if err != nil {
		return err
	}
	w.After = int64(after)
	for _, id := range runs {
		if id != id.Run() || id.IsZero() {
			return fmt.Errorf("%s is a task id: a task waits for runs, whose ids SPAWN returns", id)
		}
		w.Wait = append(w.Wait, id.String())
	}
	if err := w.Check(hasRecord); err != nil {
		return err
	}
	return a.keepWait(w)
}

// replace adds a child run whose result becomes the task's.
func (a *sideRequests) replace(canvas []byte) (id string, err error) {
	before := a.children
	if id, err = a.spawn(canvas); err != nil {
		return "", err
	}
	if err = a.keepWait(&frame.Deferral{Wait: []string{id}, Replace: true}); err != nil {
		a.children = before
		a.count--
	}
	return id, err
}

func (a *sideRequests) keepWait(w *frame.Deferral) error {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(w); err != nil {
		return err
	}
	if b.Len()-len(a.wait) > a.bytesLeft() {
		return errAsks
	}
	a.wait = bytes.TrimSpace(b.Bytes())
	return nil
}

// pauseOf decodes a duration such as "90s", or a number of seconds.
func pauseOf(raw json.RawMessage) (time.Duration, error) {
	if len(raw) == 0 || string(raw) == "null" {
		return 0, nil
	}
	var s string
	d, err := time.Duration(0), json.Unmarshal(raw, &s)
	if err == nil {
		d, err = time.ParseDuration(s)
	} else if seconds, bad := strconv.ParseFloat(string(raw), 64); bad == nil && seconds*1e9 <= frame.MaxPause {
		d, err = time.Duration(seconds*1e9), nil
	}
	if err != nil || d < 0 || d > frame.MaxPause {
		return 0, errors.New(`after must be a duration such as "90s", or a number of seconds, up to one year`)
	}
	return d, nil
}

// runID returns a new id for a run.
func runID(now time.Time) queue.ID {
	var b [10]byte
	_, _ = rand.Read(b[:]) // never fails
	stamp := uint64(now.UnixMilli())<<12 | uint64(binary.BigEndian.Uint16(b[8:])&0xfff)
	return queue.NewRunID(stamp, binary.BigEndian.Uint64(b[:8]))
}

// addTo adds the requests to the result of an attempt. After a failure, only its children start.
func (a *sideRequests) addTo(res *frame.Result, interruption string) {
	if res.Size()+len(a.children)+frame.MaxRequests > frame.MaxFrame {
		res.Output, res.Record = nil, nil
		if res.Exit == frame.ExitOK {
			res.Exit = frame.ExitOutput
		}
	}
	if res.Exit != frame.ExitOK {
		a.wait, a.state = nil, stateChanges{}
	}
	res.Requests = a.text(interruption)
}

// text returns all requests as JSON, or nil if there are none.
func (a *sideRequests) text(interruption string) []byte {
	if a.children == nil && a.wait == nil && len(a.state.list) == 0 && interruption == "" {
		return nil
	}
	b := make([]byte, 0, len(a.children)+len(a.wait)+a.state.size+requestsOverhead)
	b = append(b, `{"children":[`...)
	b = append(append(b, a.children...), ']')
	if a.wait != nil {
		b = append(append(b, `,"defer":`...), a.wait...)
	}
	if len(a.state.list) > 0 {
		b = append(append(b, `,"state":`...), a.state.text()...)
	}
	if interruption != "" {
		b = strconv.AppendQuote(append(b, `,"interruption":`...), interruption)
	}
	return append(b, '}')
}
