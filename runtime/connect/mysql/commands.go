package mysql

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// answered tells for each command that the server receives whether it answers.
var answered = map[byte]bool{
	comInitDB: true, comQuery: true, comFieldList: true, comStatistics: true,
	comProcessInfo: true, comProcessKill: true, comPing: true, comSetOption: true,
	comStmtPrepare: true, comStmtExecute: true, comStmtFetch: true, comStmtReset: true,
	comStmtSendLongData: false, comStmtClose: false,
	comResetConnection: true,
}

// filter sends the commands of a driver to the server.
type filter struct {
	*relay.Relay
	to     *connect.Target
	server *fileRequests // nil if the driver sends no files for LOAD DATA LOCAL
}

// carry runs a relay with a filter. files says whether the driver can send files.
func carry(ctx context.Context, r *relay.Relay, to *connect.Target, server net.Conn, files bool) error {
	f := &filter{Relay: r, to: to}
	if files {
		f.server = &fileRequests{Conn: server}
		server = f.server
	}
	return r.Run(ctx, server, f.run)
}

// run returns nil if the driver leaves between two commands.
func (f *filter) run() error {
	for {
		more, err := f.Next()
		if !more {
			if err == nil && f.server.pending() != nil {
				return relay.ErrUnanswered // the server would take the commands of a reset for the file
			}
			return err
		}
		quit, err := f.command()
		if quit || err != nil {
			return err
		}
	}
}

// command sends one command.
func (f *filter) command() (quit bool, err error) {
	start, err := f.In.Peek(headerBytes)
	if err != nil {
		return false, relay.ErrUnfinished
	}
	sequence, length := header(start)[3], header(start).length()
	if request := f.server.pending(); request != nil && sequence == request.sequence+1 {
		return false, f.copyFile(request)
	}
	if sequence != 0 || length == 0 {
		return false, errMalformed
	}
	start, err = f.In.Peek(headerBytes + 1)
	if err != nil {
		return false, relay.ErrUnfinished
	}
	answers, known := answered[start[headerBytes]]
	switch command := start[headerBytes]; {
	case command == comQuit:
		return true, nil
	case command == comInitDB && f.to.Schema != "":
		return false, f.use(length)
	case command == comChangeUser:
		return false, f.refuse("tasks cannot change the user of connection " + f.to.Name)
	case !known:
		return false, f.refuse(fmt.Sprintf("tasks cannot use MySQL command %d", command))
	}
	if answers {
		f.Expect()
	}
	return false, f.copyPacket()
}

// copyPacket sends a packet with all its parts.
func (f *filter) copyPacket() error {
	for {
		start, err := f.In.Peek(headerBytes)
		if err != nil {
			return relay.ErrUnfinished
		}
		n := header(start).length()
		if err := f.Copy(headerBytes + n); err != nil || n < maxFrame {
			return err
		}
	}
}

// use lets a driver choose the database that it has already.
func (f *filter) use(packet int64) error {
	if packet > maxName {
		return f.refuse(otherDatabase(f.to))
	}
	start, err := f.In.Peek(headerBytes + int(packet))
	if err != nil {
		return relay.ErrUnfinished
	}
	if !isDatabaseOf(f.to, string(start[headerBytes+1:])) {
		return f.refuse(otherDatabase(f.to))
	}
	f.Expect()
	if err := f.Skip(headerBytes + packet); err != nil {
		return err
	}
	return writePacket(f.Out, 0, append([]byte{comInitDB}, f.to.Schema...)...)
}

// maxName is longer than the name of any database.
const maxName = 1 << 10

// refuse ignores a command. The server itself sends the error, so that it comes after the
// answers to earlier commands.
func (f *filter) refuse(why string) error {
	f.Refuse(why)
	for n := int64(maxFrame); n == maxFrame; {
		start, err := f.In.Peek(headerBytes)
		if err != nil {
			return relay.ErrUnfinished
		}
		n = header(start).length()
		if err := f.Skip(headerBytes + n); err != nil {
			return err
		}
	}
	f.Expect()
	why = strings.NewReplacer("'", "", `\`, "").Replace(why)
	return writePacket(f.Out, 0, query("SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = 1142, MESSAGE_TEXT = '"+why[:min(len(why), 127)]+"'")...)
}

func query(text string) []byte { return append([]byte{comQuery}, text...) }
