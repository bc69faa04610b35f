package mysql

import (
	"bytes"
	"context"
	"io"
	"net"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// FuzzLogin reads logins of drivers and greetings of servers.
func FuzzLogin(f *testing.F) {
	g := &greeting{version: "8.4.1", method: methodNative, salt: make([]byte, saltBytes), capabilities: 1<<32 - 1}
	f.Add(g.payload(true))
	f.Add(append(loginStart(loginCapabilities|offered, 45), "user\x00\x03abcshop\x00mysql_native_password\x00"...))
	f.Fuzz(func(t *testing.T, packet []byte) {
		peakmem.Check(t, 1<<20+16*int64(len(packet)), func() {
			if len(packet) == 0 {
				return
			}
			if g, err := parseGreeting(packet); err == nil {
				g.payload(true)
			}
			_, _ = parseLogin(packet)
			_ = parseError(packet)
		})
	})
}

// FuzzFilter checks that the server receives only commands that tasks may use.
func FuzzFilter(f *testing.F) {
	f.Add(append(command(comQuery, "SELECT 1"), command(comInitDB, "shop")...), false)
	f.Add(append(command(comChangeUser, "root"), 0, 0, 0, 3), true)
	f.Add([]byte{0xff, 0xff, 0xff, 0, 3}, false)
	to := &connect.Target{Name: "warehouse", Schema: "shop"}
	f.Fuzz(func(t *testing.T, sent []byte, files bool) {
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
			clean := carry(context.Background(), relay.New(host), to, system, files) == nil
			_ = system.Close()
			for in := bytes.NewReader(<-received); in.Len() > 0; {
				packet, sequence, err := readPacket(in)
				if err != nil {
					if clean && len(sent) < maxPacket {
						t.Fatalf("%x: half a packet is left", sent)
					}
					return
				}
				if _, known := answered[packet[0]]; !known || sequence != 0 { // the server has asked for no file
					t.Fatalf("%x: the server receives %x", sent, packet)
				}
			}
		})
	})
}
