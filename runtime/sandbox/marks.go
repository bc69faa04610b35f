package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/record"
	"github.com/windrow-dev/windrow/runtime/session"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// outside is the state of a function that the sandbox has for it. Records and marks have it as JSON.
type outside struct {
	Sessions map[uint32]*session.Session `json:"sessions,omitempty"`
	// Reads has the keys and versions that it has read of the key-value state.
	Reads []queue.StateChange `json:"reads,omitempty"`
	// Only a mark has the others. At a wait, the cluster accepts children and changes.
	Children []byte              `json:"children,omitempty"`
	Changes  []queue.StateChange `json:"changes,omitempty"`
	Checksum int64               `json:"checksum,omitempty"`
}

// outsideAtWait returns that state at a wait, or nil if there is none.
func outsideAtWait(r *runner) []byte {
	o := outside{Sessions: r.streams.sessions, Reads: r.host.asks.state.versions(false)}
	if len(o.Sessions)+len(o.Reads) == 0 {
		return nil
	}
	b, _ := json.Marshal(o) // it has no values of the guest
	return b
}

// restoreOutside gives an attempt that state, and returns its checksum.
func restoreOutside(r *runner, b []byte) (checksum int64, err error) {
	var o outside
	if json.Unmarshal(b, &o) != nil {
		return 0, record.ErrDamaged
	}
	for n, s := range o.Sessions { // order: none
		if s == nil || n == 0 || n > abi.MaxStreams {
			return 0, record.ErrDamaged
		}
		s.Conn = &streamConn{r: r, n: n}
	}
	r.streams.sessions, r.host.asks.children = o.Sessions, o.Children
	return o.Checksum, r.host.asks.state.restore(o.Reads, o.Changes)
}

// marks connects the function to its marks in PostgreSQL. It implements session.Attempt.
type marks struct {
	session.Marks
	r *runner
	// from and to are the bytes of the log that come from marks, and not from the record.
	from, to int
	checksum int64            // of the instance at the last mark of an earlier attempt
	held     *session.Session // has bytes of the last SEND
}

// stop ends an attempt that cannot be sure what its function has committed. The next one reads the marks.
func (m *marks) stop(cause error) { m.r.function.retry("exactly_once", cause) }

// begin adds the marks of earlier attempts to the log, and restores the state outside of the guest.
func (m *marks) begin(from *record.Record) (err error) {
	r, log, state := m.r, &m.r.function.log, from.Outside
	m.from = log.Len()
	if from.Marks != nil && !r.attempt.Inspect {
		list, err := m.Recover(from.Marks, &streamConn{r: r, n: 1})
		if err != nil {
			m.stop(err)
		}
		for _, mark := range list {
			if state, err = log.Extend(mark); err != nil {
				return err
			}
		}
	}
	if m.to = log.Len(); state != nil {
		m.checksum, err = restoreOutside(r, state)
	}
	return err
}

// replayed follows a host call of the log that has succeeded.
func (m *marks) replayed(op int32, arg []byte) {
	r, f := m.r, &m.r.function
	if m.from == m.to || f.log.Position() <= m.from {
		return
	}
	if op == abi.OpOutput || op == abi.OpShare || op == abi.OpSecret { // the worker must know of these
		pending := r.host.waiting
		r.operate(op, arg)
		r.host.waiting = pending
	}
	if !f.log.Replaying() && m.checksum != f.state.read(r, f.mod, 0) {
		panic(record.Diverged("its memory is not the same as at its last commit"))
	}
}

// release sends what the last SEND has left. That call is in the log now, so that a mark can contain it.
func (m *marks) release() {
	s := m.held
	m.held = nil
	if err := m.Release(s); err != nil {
		m.stop(err)
	}
}

// Announce implements session.Attempt.
func (m *marks) Announce(place []byte) error {
	more := record.Record{Origin: m.r.function.record.Origin, Marks: place}
	return m.r.askQuietly(&frame.HostCall{Op: frame.OpExtendRecord, Data: more.Append(nil)})
}

// Progress implements session.Attempt.
func (m *marks) Progress() ([]byte, error) {
	r, f := m.r, &m.r.function
	switch {
	case f.mod == nil, r.host.asks.wait != nil, r.host.failed != nil:
		return nil, errors.New("only a running function of a reactor or a script can write: use another connection")
	case !f.log.Complete():
		return nil, fmt.Errorf("a task can receive %d MiB between a wait and a commit: call sleep(0) before the transaction", record.MaxLog>>20)
	}
	asks := &r.host.asks
	o := outside{
		Sessions: map[uint32]*session.Session{},
		Reads:    asks.state.versions(true),
		Children: asks.children,
		Changes:  asks.state.list,
		Checksum: f.state.read(r, f.mod, 0),
	}
	for n, s := range r.streams.sessions { // order: none
		o.Sessions[n] = s.AtMark()
	}
	state, err := json.Marshal(o)
	return f.log.Since(m.to, state), err
}

// Marked implements session.Attempt.
func (m *marks) Marked() { m.to = m.r.function.log.Len() }

// Pause implements session.Attempt.
func (m *marks) Pause(d time.Duration, problem error) {
	muted := m.r.log.muted
	m.r.log.muted = nil
	m.r.logLine(fmt.Appendf(nil, "[windrow: cannot check the task's commits yet: %.200s]", problem))
	m.r.log.muted = muted
	m.r.await(nil, int32(d.Milliseconds()))
}
