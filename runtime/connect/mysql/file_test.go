package mysql

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
	"github.com/windrow-dev/windrow/test/testservice"
)

// parts returns the packets of a file with the sequence numbers from first to last.
func parts(first, last int) (b []byte) {
	for n := first; n <= last; n++ {
		b = appendPacket(b, byte(n), []byte("line\n")...)
	}
	return b
}

// testLargeData sends and receives more than 256 packets, whose sequence numbers wrap.
func testLargeData(t *testing.T, s *testservice.Server) {
	db := begin(t, protocol(t), target(s)).db()
	defer func() { _ = db.Close() }()
	const rows = 9000
	var file bytes.Buffer
	for n := range rows {
		fmt.Fprintf(&file, "%d\t%01000d\n", n, n)
	}
	driver.RegisterReaderHandler("large", func() io.Reader { return bytes.NewReader(file.Bytes()) })
	for _, statement := range []string{"CREATE TEMPORARY TABLE large (n INT, line TEXT)", "LOAD DATA LOCAL INFILE 'Reader::large' INTO TABLE large"} {
		if _, err := db.ExecContext(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	if got := value(t, db, "SELECT CONCAT(COUNT(*), ' ', SUM(line = LPAD(n, 1000, '0'))) FROM large"); got != fmt.Sprint(rows, rows) {
		t.Errorf("rows and intact rows: %s, want %d", got, rows)
	}
	// These rows start as a request for a file does.
	if _, err := db.ExecContext(t.Context(), "SELECT NULL, n FROM large"); err != nil {
		t.Error(err)
	}
	if got := value(t, db, "SELECT COUNT(*) FROM large"); got != fmt.Sprint(rows) {
		t.Errorf("after rows with NULL: %s", got)
	}
}

// testCommandsInFiles tries to let the server execute the packet of a file that has the sequence number 0.
func testCommandsInFiles(t *testing.T, s *testservice.Server) {
	// Two frames make a packet that is too large for the server, so that it stops reading the file.
	tooLarge := appendPacket(appendPacket(parts(2, 253), 254, make([]byte, maxFrame)...), 255, make([]byte, 1<<10)...)
	for name, file := range map[string][]byte{"too large": tooLarge, "gap": parts(255, 255), "ended": appendPacket(parts(2, 254), 255)} {
		a := begin(t, protocol(t), target(s))
		r := a.raw(clientLocalFiles)
		r.send(command(comQuery, "CREATE TEMPORARY TABLE lines_of_file (line TEXT)"))
		r.answer()
		r.send(command(comQuery, "LOAD DATA LOCAL INFILE 'x' INTO TABLE lines_of_file"))
		if got := r.answer(); got[0] != answerFile {
			t.Fatalf("%s: %q", name, got)
		}
		go func() { _, _ = r.Write(append(file, command(comInitDB, "mysql")...)) }()
		for range 2 { // the answers to the file and to the command
			got, _, err := readPacket(r)
			if err != nil {
				break
			}
			if strings.Contains(string(got), "database 'mysql'") {
				t.Errorf("%s: the server has executed the command: %q", name, got)
			}
		}
		_ = r.Close()
		a.wait()
	}
}

func TestCarry_passesOnlyRequestedFiles(t *testing.T) {
	request := func(sequence byte) []byte { return appendPacket(nil, sequence, answerFile, 'x') }
	forbidden := command(comChangeUser, "root")
	join := func(list ...[]byte) []byte { return bytes.Join(list, nil) }
	wrapped := join(parts(2, 255), forbidden, parts(257, 600), appendPacket(nil, 601%256))
	// The empty frame after a full one ends the packet, not the file.
	long := join(parts(2, 253), appendPacket(nil, 254, make([]byte, maxFrame)...), appendPacket(nil, 255), forbidden, appendPacket(nil, 1))
	for name, c := range map[string]struct {
		answers, sent, want []byte
		err                 error
	}{
		"numbers wrap":   {request(1), wrapped, wrapped, relay.ErrUnanswered},
		"long packet":    {request(1), long, long, relay.ErrUnanswered},
		"no request":     {appendPacket(nil, 1, answerOK), join(parts(2, 255), forbidden), nil, errMalformed},
		"old request":    {appendPacket(request(254), 255, answerEOF), join(parts(255, 255), forbidden), nil, errMalformed},
		"starts with 0":  {request(255), forbidden, nil, errAmbiguousFile},
		"gap":            {request(1), join(parts(2, 2), forbidden), nil, errFileOrder},
		"after the file": {request(1), join(appendPacket(nil, 2), parts(3, 255), forbidden), nil, errMalformed},
		"no file":        {request(255), nil, nil, relay.ErrUnanswered},
	} {
		guest, host := net.Pipe()
		server, system := net.Pipe()
		received := make(chan []byte, 1)
		go func() {
			for i := range c.answers { // headers can arrive in pieces
				_, _ = server.Write(c.answers[i : i+1])
			}
			b, _ := io.ReadAll(server)
			received <- b
		}()
		go func() {
			_, _ = io.ReadFull(guest, make([]byte, len(c.answers)))
			_, _ = guest.Write(c.sent)
			_ = guest.Close()
		}()
		err := carry(t.Context(), relay.New(host), &connect.Target{}, system, true)
		_ = system.Close()
		got := <-received
		if !errors.Is(err, c.err) || c.want != nil && !bytes.Equal(got, c.want) || c.want == nil && bytes.Contains(got, forbidden) {
			t.Errorf("%s: %v, and the server has %d of %d bytes", name, err, len(got), len(c.sent))
		}
	}
}
