package redis

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// FuzzFilter checks that the server receives only complete commands that tasks may use.
func FuzzFilter(f *testing.F) {
	f.Add([]byte("*2\r\n$6\r\nselect\r\n$1\r\n1\r\nPING\r\n"))
	f.Add([]byte("*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n*0\r\nHELLO 3 AUTH a b\r\n"))
	f.Add([]byte("CONFIG GET a\nAUTH a\n*1\r\n$7\r\nMONITOR\r\n"))
	f.Add([]byte("*2\r\n$5\r\nAUTH\x00\r\n$1\r\na\r\n"))
	f.Fuzz(func(t *testing.T, sent []byte) {
		peakmem.Check(t, 2<<20+64*int64(len(sent)), func() {
			guest, host := net.Pipe()
			server, system := net.Pipe()
			go func() {
				_, _ = guest.Write(sent)
				_ = guest.Close()
			}()
			received := make(chan []byte, 1)
			go func() {
				b, _ := io.ReadAll(server)
				received <- b
			}()
			r := relay.New(host)
			err := r.Run(context.Background(), system, (&filter{Relay: r, state: state{database: "0"}}).run)
			_ = system.Close()
			in := bufio.NewReader(bytes.NewReader(<-received))
			for {
				args, readErr := readCommand(in)
				if readErr != nil {
					if err == nil && readErr != io.EOF { //nolint:errorlint // the end exactly between two commands
						t.Fatalf("%q: half a command is left", sent)
					}
					return
				}
				switch name := strings.ToUpper(strings.SplitN(string(args[0]), "\x00", 2)[0]); {
				case name == "AUTH", name == "MIGRATE", name == "SELECT" && len(args) == 2 && string(args[1]) != "0":
					t.Fatalf("%q: the server receives %q", sent, args)
				}
			}
		})
	})
}

// readCommand reads a command as the server does.
func readCommand(r *bufio.Reader) ([][]byte, error) {
	if _, err := r.Peek(1); err != nil {
		return nil, err
	}
	n, err := readNumber(r, '*', maxArgs)
	var args [][]byte
	for range n {
		arg, argErr := readArg(r, 1<<20)
		if argErr != nil {
			return nil, io.ErrUnexpectedEOF
		}
		args = append(args, arg)
	}
	return args, err
}
