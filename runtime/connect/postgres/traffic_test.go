package postgres

import (
	"bytes"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// FuzzTraffic verifies that the parts in which messages arrive make no difference.
func FuzzTraffic(f *testing.F) {
	var answer []byte
	for _, m := range []pgproto3.BackendMessage{
		&pgproto3.DataRow{Values: [][]byte{[]byte("Z")}}, &pgproto3.CommandComplete{CommandTag: []byte("BEGIN")}, &pgproto3.ReadyForQuery{TxStatus: 'T'},
	} {
		answer, _ = m.Encode(answer)
	}
	f.Add(answer, uint8(1))
	f.Add(answer[:len(answer)-1], uint8(3))
	f.Add([]byte{'Z', 0, 0, 0, 0}, uint8(2))
	f.Fuzz(func(t *testing.T, all []byte, part uint8) {
		peakmem.Check(t, 1<<20, func() {
			var whole, parts traffic
			whole.received(all)
			for rest := all; len(rest) > 0; {
				n := min(int(part)+1, len(rest))
				parts.received(rest[:n])
				rest = rest[n:]
			}
			if whole.unanswered.Load() != parts.unanswered.Load() || whole.status != parts.status || whole.left != parts.left || whole.have != parts.have {
				t.Errorf("%x in parts of %d: %+v, but as a whole %+v", all, part+1, &parts, &whole)
			}
		})
	})
}

func TestTraffic_notesEndOfAnswer(t *testing.T) {
	var tr traffic
	tr.unanswered.Store(1)
	answer, _ := (&pgproto3.ReadyForQuery{TxStatus: 'T'}).Encode(nil)
	tr.received(answer[:5])
	if tr.finished() {
		t.Error("finished too early")
	}
	tr.received(answer[5:])
	if !tr.finished() || tr.status != 'T' {
		t.Errorf("not finished, or in status %q", tr.status)
	}
}

func TestTraffic_remembersParameters(t *testing.T) {
	tr := traffic{parameters: map[string]string{"TimeZone": "UTC"}}
	for _, m := range []pgproto3.ParameterStatus{{Name: "TimeZone", Value: "Asia/Tokyo"}, {Name: "new", Value: "1"}, {Name: "TimeZone", Value: strings.Repeat("x", maxParameter)}} {
		message, _ := m.Encode(nil)
		for part := range slices.Chunk(message, 3) {
			tr.received(part)
		}
	}
	if len(tr.parameters) != 1 || tr.parameters["TimeZone"] != "Asia/Tokyo" {
		t.Errorf("%.40q", tr.parameters)
	}
}

// FuzzGreet verifies that no first message of a guest causes a panic.
func FuzzGreet(f *testing.F) {
	start, _ := (&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion32, Parameters: map[string]string{"user": "ann", "_pq_.x": "1"}}).Encode(nil)
	tls, _ := (&pgproto3.SSLRequest{}).Encode(nil)
	gss, _ := (&pgproto3.GSSEncRequest{}).Encode(nil)
	cancel, _ := (&pgproto3.CancelRequest{ProcessID: 7, SecretKey: []byte("key!")}).Encode(nil)
	f.Add(start)
	f.Add(bytes.Join([][]byte{tls, gss, start}, nil))
	f.Add(bytes.Join([][]byte{tls, tls, tls, tls}, nil))
	f.Add(cancel)
	f.Add([]byte{0, 0, 0, 8, 0, 3, 0, 0})
	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, said []byte) {
		peakmem.Check(t, 1<<20, func() {
			g, err := greet(bytes.NewReader(said), quiet{}, true)
			if err == nil && (g.start == nil) == (g.cancel == nil) {
				t.Errorf("%x is %+v", said, g)
			}
		})
	})
}

// quiet is a guest that receives everything.
type quiet struct{ net.Conn }

func (quiet) Write(p []byte) (int, error) { return len(p), nil }
