package sandbox

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/durable/session"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// externalState is the part of a durable function's state that is not in the guest's memory. Records and commit markers store it as JSON.
type externalState struct {
	Sessions map[uint32]*session.Session `json:"sessions,omitempty"`
	// Reads has the keys and versions that it has read of the key-value state.
	Reads []queue.StateChange `json:"reads,omitempty"`
	// Only a marker has the others. At a wait, the cluster accepts children and changes.
	Children   []byte              `json:"children,omitempty"`
	ChildCount int                 `json:"child_count,omitempty"`
	Changes    []queue.StateChange `json:"changes,omitempty"`
	Checksum   int64               `json:"checksum,omitempty"`
}

// externalStateAtWait returns that state at a wait, or nil if there is none.
func externalStateAtWait(r *runner) []byte {
	o := externalState{Sessions: r.streams.sessions, Reads: r.host.requests.state.versions(false)}
	if len(o.Sessions)+len(o.Reads) == 0 {
		return nil
	}
	b, _ := json.Marshal(o) // it has no values of the guest
	return b
}

// restoreExternalState gives an attempt that state, and returns its checksum.
func restoreExternalState(r *runner, b []byte) (checksum int64, err error) {
	var o externalState
	if json.Unmarshal(b, &o) != nil {
		return 0, record.ErrDamaged
	}
	for n, s := range o.Sessions { // order: none
		if s == nil || n == 0 || n > abi.MaxStreams {
			return 0, record.ErrDamaged
		}
		s.Conn = &streamConn{r: r, n: n}
	}
	r.streams.sessions = o.Sessions
	r.host.requests.children, r.host.requests.count = o.Children, o.ChildCount
	return o.Checksum, r.host.requests.state.restore(o.Reads, o.Changes)
}

// commitMarkers connects a continuation to its markers in PostgreSQL. It implements session.Attempt.
type commitMarkers struct {
	session.CommitMarkers
	r *runner
	// from and to are the bytes of the log that come from markers, and not from the record.
	from, to int
	checksum int64            // of the instance at the last marker of an earlier attempt
	held     *session.Session // has bytes of the last SEND
	outage   session.Outage   // that has ended the attempt
}

// errStopped ends the guest of an attempt that has failed.
var errStopped = errors.New("the attempt cannot continue")

// stop ends the attempt with an error that the guest cannot catch. After an outage, the next attempt reads the markers.
func (m *commitMarkers) stop(cause error) {
	m.r.continuation.log.Reset(false)
	if outage, ok := errors.AsType[session.Outage](cause); ok {
		m.outage = outage
	} else {
		m.r.host.failed, _ = json.Marshal(map[string]any{"type": "exactly_once", "retry": false, "message": fmt.Sprintf("%.1000s", cause)})
	}
	panic(errStopped)
}

// stopAtOutage ends the attempt if it has lost an exactly_once database.
func (m *commitMarkers) stopAtOutage() {
	for _, s := range m.r.streams.sessions { // order: any outage will do
		if outage := s.Outage(); outage != "" {
			m.stop(outage)
		}
	}
}

// begin adds the markers of earlier attempts to the log, and restores the state outside of the guest.
func (m *commitMarkers) begin(from *record.Continuation) (err error) {
	r, log, state := m.r, &m.r.continuation.log, from.ExternalState
	m.from = log.Len()
	if from.CommitMarkers != nil && !r.attempt.Inspect {
		list, err := m.Recover(from.CommitMarkers, &streamConn{r: r, n: 1})
		if err != nil {
			m.stop(err)
		}
		for _, marker := range list {
			if state, err = log.Extend(marker); err != nil {
				return err
			}
		}
	}
	m.to = log.Len()
	if state != nil {
		m.checksum, err = restoreExternalState(r, state)
	}
	if err != nil {
		return err
	}
	return m.keepChildren()
}

// keepChildren passes the children so far to the parent. They belong to a commit, and so must outlast a kill of this process.
func (m *commitMarkers) keepChildren() error {
	requests := &m.r.host.requests
	for piece := range slices.Chunk(requests.children[requests.kept:], frame.MaxHostCall) {
		if _, err := m.r.askQuietly(&frame.HostCall{Op: frame.OpKeepChildren, Data: piece}); err != nil {
			return err
		}
		requests.kept += len(piece)
	}
	return nil
}

// replayed follows a host call of the log that has succeeded.
func (m *commitMarkers) replayed(op int32, arg []byte) {
	r, c := m.r, &m.r.continuation
	if m.from == m.to || c.log.Position() <= m.from {
		return
	}
	if op == abi.OpOutput || op == abi.OpShare || op == abi.OpSecret { // the worker must know of these
		pending := r.host.waiting
		r.operate(op, arg)
		r.host.waiting = pending
	}
	if !c.log.Replaying() && m.checksum != c.state.read(r, c.mod, 0) {
		panic(record.Diverged("its memory is not the same as at its last commit"))
	}
}

// release sends what the last SEND has left. That call is in the log now, so that a marker can contain it.
func (m *commitMarkers) release() {
	s := m.held
	m.held = nil
	if err := m.Release(s); err != nil {
		m.stop(err)
	}
}

// Announce implements session.Attempt.
func (m *commitMarkers) Announce(place []byte, commits uint32) (series []byte, err error) {
	more := record.Continuation{Origin: m.r.continuation.record.Origin, CommitMarkers: place}
	extension := frame.RecordExtension{Commits: commits, Parts: more.Append(nil)}
	return m.r.askQuietly(&frame.HostCall{Op: frame.OpExtendRecord, Data: extension.Append(nil)})
}

// MarkerKey implements session.Attempt. The key follows from the last wait and its answer. So a function that was
// restored from a backup can read the markers that it wrote after the backup, unless its wait has ended differently.
func (m *commitMarkers) MarkerKey() (key recordkey.Key) {
	var input struct {
		Resume json.RawMessage `json:"resume"`
	}
	seed := m.r.continuation.record.Seed
	if seed == nil || json.Unmarshal(m.r.attempt.Input, &input) != nil {
		_, _ = rand.Read(key[:]) // never fails
		return key
	}
	mac := hmac.New(sha256.New, seed)
	mac.Write(input.Resume)
	return recordkey.Key(mac.Sum(nil))
}

// Progress implements session.Attempt.
func (m *commitMarkers) Progress() ([]byte, error) {
	r, c := m.r, &m.r.continuation
	switch {
	case c.mod == nil, r.host.requests.wait != nil, r.host.failed != nil:
		return nil, errors.New("only a running function of a reactor or a script can write: use another connection")
	case !c.log.Complete():
		return nil, fmt.Errorf("a task can receive %d MiB between a wait and a commit: call sleep(0) before the transaction", record.MaxLog>>20)
	}
	if err := m.keepChildren(); err != nil {
		return nil, err
	}
	requests := &r.host.requests
	o := externalState{
		Sessions:   map[uint32]*session.Session{},
		Reads:      requests.state.versions(true),
		Children:   requests.children,
		ChildCount: requests.count,
		Changes:    requests.state.list,
		Checksum:   c.state.read(r, c.mod, 0),
	}
	for n, s := range r.streams.sessions { // order: none
		o.Sessions[n] = s.AtCommit()
	}
	m.stopAtOutage() // otherwise, later attempts would find that session lost
	state, err := json.Marshal(o)
	return c.log.Since(m.to, state), err
}

// Committed implements session.Attempt.
func (m *commitMarkers) Committed() { m.to = m.r.continuation.log.Len() }

// Pause implements session.Attempt.
func (m *commitMarkers) Pause(d time.Duration, problem error) {
	muted := m.r.log.muted
	m.r.log.muted = nil
	m.r.logLine(fmt.Appendf(nil, "[windrow: cannot check the task's commits yet: %.200s]", problem))
	m.r.log.muted = muted
	m.r.await(nil, int32(d.Milliseconds()))
}
