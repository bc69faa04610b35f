package session

import (
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
)

func TestStatements(t *testing.T) {
	for sql, want := range map[string][]effect{
		" ; -- COMMIT":                                   nil,
		"/* a /* b */ ' */ Commit;":                      {commits},
		"-- a\rEND WORK":                                 {commits},
		"BEGIN;UPDATE t SET a = ';COMMIT'":               {begins, ordinary},
		`SELECT 'a\'; COMMIT`:                            {ordinary, commits},
		`SELECT E'a\'; COMMIT'`:                          {ordinary},
		`SELECT e'a''\''; COMMIT`:                        {ordinary, commits},
		"SELECT e'a'\n'\\''; COMMIT":                     {ordinary, commits},
		`SELECT "a'""", a$b$, $1; COMMIT; SELECT $2`:     {ordinary, commits, ordinary},
		"DO $a$ $$; COMMIT $a$; ABORT":                   {ordinary, rollsBack},
		"ROLLBACK TO SAVEPOINT a; COMMIT AND NO CHAIN":   {ordinary, commits},
		"COMMIT PREPARED 'a'; PREPARE TRANSACTION 'a'":   {unmarked, unmarked},
		"COPY t FROM stdin; COPY t TO STDOUT; (TABLE t)": {copiesIn, ordinary, ordinary},
	} {
		var got []effect
		for _, s := range statements(sql) {
			got = append(got, s.effect)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", sql, got, want)
		}
	}
}

func TestStatements_scopeOfSettings(t *testing.T) {
	for sql, want := range map[string][2]bool{
		"SET LOCAL a.b = 1":                     {false, true},
		"SELECT set_config('a.b', '1', false)":  {true, false},
		"SELECT set_config('a.b', '1', $1)":     {true, true},
		"CREATE TEMP TABLE t () ON COMMIT DROP": {false, false},
	} {
		if s := statements(sql)[0]; [2]bool{s.changesSession, s.setsLocal} != want {
			t.Errorf("%q: got %+v, want %v", sql, s, want)
		}
	}
}

// The driver pg8000 sends Flush after each message.
func TestNextRequest_continuesAfterFlush(t *testing.T) {
	stream := traffic{held: slices.Concat(message(msgExecute, ""), message(msgFlush, ""), message(msgSync, ""))}
	if _, last := stream.nextRequest(); last != msgSync {
		t.Errorf("the request ends with %c", last)
	}
}

// peer answers with its bytes, one at a time.
type peer struct{ answer []byte }

func (*peer) Open([]byte) error { return nil }
func (*peer) Close()            {}
func (*peer) IsOpen() bool      { return true }

func (p *peer) Transfer([]byte) (unsent, in []byte, err error) {
	if len(p.answer) == 0 {
		return nil, nil, ErrLost
	}
	in, p.answer = p.answer[:1], p.answer[1:]
	return nil, in, nil
}

// replaced is an attempt that the cluster has given up.
type replaced struct{}

func (replaced) Announce([]byte, uint32) ([]byte, error) { return nil, errOvertaken }
func (replaced) MarkerKey() recordkey.Key                { return recordkey.Key{} }
func (replaced) Progress() ([]byte, error)               { return nil, nil }
func (replaced) Committed()                              {}
func (replaced) Pause(time.Duration, error)              {}

// FuzzSession checks that no bytes of a guest or a server cause a panic. TestSessions in runtime/host has real ones.
func FuzzSession(f *testing.F) {
	start, ready := []byte("\x00\x00\x00\x09\x00\x03\x00\x00\x00"), message('Z', "I")
	row := slices.Concat(message('3', ""), message('D', "\x00\x01\x00\x00\x00\x011"), ready)
	f.Add(start, ready, message('Q', "SET a.b = e'\\'; $a$\x00"), row)
	f.Add(start, append(message('S', "windrow.exactly_once\x00a b\x00"), ready...), message('Q', "DELETE\x00"), slices.Repeat(row, 5))
	f.Add([]byte{}, []byte("\x01\x00\x00\x00\x0a"), append([]byte{32, 0, 0, 1}, make([]byte, 32)...), append([]byte{7, 0, 0, 1}, make([]byte, 7)...))
	f.Fuzz(func(_ *testing.T, first, greeting, request, answer []byte) {
		s, m := New(&peer{answer}, append([]byte{0}, first...)), CommitMarkers{Attempt: replaced{}}
		s.Received(greeting)
		if !m.Hold(s, request) {
			s.Sent(request)
		}
		_, _, _ = m.Release(s), s.Save(), s.Reopen(request)
	})
}
