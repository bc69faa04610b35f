package peer

import (
	"bytes"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/yamux"
)

type countedConn struct {
	net.Conn
	writes atomic.Int64
}

func (c *countedConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

func TestJoinedWrites_sendSmallDataInOneWrite(t *testing.T) {
	here, there := net.Pipe()
	counted := &countedConn{Conn: here}
	cfg := yamux.DefaultConfig()
	cfg.EnableKeepAlive, cfg.LogOutput = false, io.Discard
	client, _ := yamux.Client(&joinedWrites{Conn: counted}, cfg) // the configuration is valid
	defer client.Close()
	server, _ := yamux.Server(there, cfg)
	defer server.Close()
	out, err := client.Open()
	if err != nil {
		t.Fatal(err)
	}
	in, err := server.Accept()
	if err != nil {
		t.Fatal(err)
	}
	likeHeader := []byte{0, muxData, 0, 0, 0, 0, 0, 1, 0, 0, 0, 9}
	for _, c := range []struct {
		data   []byte
		writes int64
	}{{[]byte("a"), 1}, {likeHeader, 1}, {make([]byte, keepBuffer), 1}, {make([]byte, keepBuffer+1), 2}} {
		before, got := counted.writes.Load(), make([]byte, len(c.data))
		if _, err := out.Write(c.data); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(in, got); err != nil || !bytes.Equal(got, c.data) {
			t.Fatalf("%d bytes have changed: %v", len(c.data), err)
		}
		if n := counted.writes.Load() - before; n != c.writes {
			t.Errorf("%d bytes took %d writes, want %d", len(c.data), n, c.writes)
		}
	}
}
