package connect_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

var firstSeed = flag.Uint64("seed", rand.Uint64N(1e9), "seed of the first case of random traffic")

// maxTraffic is the size of the largest case, in bytes for each direction.
const maxTraffic = 20 << 20

// eachCase runs a test with random traffic: one case of the largest size and some small ones, or with
// WINDROW_LONG=1 many large ones.
func eachCase(t *testing.T, test func(t *testing.T, r *random, size int)) {
	cases, limit := 10, 100<<10
	if os.Getenv("WINDROW_LONG") != "" {
		cases, limit = 200, maxTraffic
	}
	for i := range cases {
		seed := *firstSeed + uint64(i)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := newRandom(seed)
			if seed%uint64(cases) == 0 {
				test(t, r, maxTraffic)
			} else {
				test(t, r, 1+r.IntN(limit))
			}
		})
	}
}

// random creates traffic.
type random struct {
	*rand.Rand
	source *rand.ChaCha8
}

func newRandom(seed uint64) *random {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	source := rand.NewChaCha8(key)
	return &random{rand.New(source), source}
}

// size returns a number from 0 to limit. Each order of magnitude is as likely as the others.
func (r *random) size(limit int) int { return int(math.Pow(float64(limit+2), r.Float64())) - 1 }

func (r *random) bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = r.source.Read(b)
	return b
}

// split returns random sizes with a sum.
func (r *random) split(sum int) (sizes []int) {
	for left := sum; left > 0; left -= sizes[len(sizes)-1] {
		sizes = append(sizes, min(left, r.size(sum)))
	}
	return sizes
}

// chopped is a connection that writes random pieces.
type chopped struct {
	net.Conn
	r *random
}

func chop(c net.Conn, seed uint64) *chopped {
	_ = c.SetDeadline(time.Now().Add(5 * time.Minute)) // only ends a test that hangs
	return &chopped{c, newRandom(seed)}
}

func (c *chopped) Write(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var written int
		written, err = c.Conn.Write(p[n:min(len(p), n+1+c.r.size(256<<10))])
		n += written
	}
	return n, err
}

// dialDirectly connects to the system of a connection.
func dialDirectly(t *testing.T, to *connect.Target) net.Conn {
	c, err := net.Dial("tcp", netJoin(to.Host, to.Port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// dialHost returns the stream of a guest. It has no buffer, so that the host receives each piece alone.
func dialHost(t *testing.T, protocol string, to *connect.Target) net.Conn {
	to.Extra["pool_size"] = json.RawMessage("0") // so that no reset follows
	s, err := protocols(t, loopback)[protocol].Open(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	guest, host := net.Pipe()
	var served sync.WaitGroup
	served.Go(func() { _ = s.Serve(context.Background(), host) })
	t.Cleanup(func() {
		_ = guest.Close()
		served.Wait()
	})
	return guest
}

// exchange is a request of a driver, and the answer of the system.
type exchange struct{ request, answer []byte }

// dialect contains what a test needs to know about a protocol.
type dialect struct {
	// accept lets the host log in to a system, and logIn a guest to the host.
	accept, logIn func(*peer)
	// traffic returns valid exchanges with about size bytes in each direction.
	traffic func(r *random, size int) []exchange
	// pipelined says that a driver need not wait for answers.
	pipelined bool
	goodbye   string                // of the host
	configure func(*connect.Target) // can be nil
}

// peer is one side of a connection. After an error, it does nothing.
type peer struct {
	net.Conn
	in  *bufio.Reader
	err error
}

func newPeer(c net.Conn, seed uint64) *peer {
	return &peer{Conn: chop(c, seed), in: bufio.NewReader(c)}
}

func (p *peer) send(b []byte) {
	if p.err == nil {
		_, p.err = p.Write(b)
	}
}

func (p *peer) read(n int) []byte {
	b := make([]byte, n)
	if p.err == nil {
		_, p.err = io.ReadFull(p.in, b)
	}
	return b
}

// skipTo reads up to the end of a text.
func (p *peer) skipTo(end string) {
	for b := []byte{}; p.err == nil && !bytes.HasSuffix(b, []byte(end)); {
		b = append(b, p.read(1)...)
	}
}

// expect reads bytes, and compares them.
func (p *peer) expect(want []byte) {
	for at := 0; at < len(want) && p.err == nil; at += 64 << 10 {
		part := want[at:min(len(want), at+64<<10)]
		if got := p.read(len(part)); p.err == nil && !bytes.Equal(got, part) {
			p.err = fmt.Errorf("after %d of %d bytes: got %.40q, want %.40q", at, len(want), got, part)
		}
	}
}

// TestProtocols_carryBytesUnchanged verifies that a driver and a system receive exactly what the other has
// sent, directly and through the host.
func TestProtocols_carryBytesUnchanged(t *testing.T) {
	for name, d := range dialects {
		t.Run(name, func(t *testing.T) {
			eachCase(t, func(t *testing.T, r *random, size int) {
				traffic := d.traffic(r, size)
				t.Run("directly", func(t *testing.T) {
					d := dialect{pipelined: d.pipelined}
					d.play(t, r, traffic, func(to *connect.Target) net.Conn { return dialDirectly(t, to) })
				})
				t.Run("through the host", func(t *testing.T) {
					d.play(t, r, traffic, func(to *connect.Target) net.Conn { return dialHost(t, name, to) })
				})
			})
		})
	}
}

// play lets a driver and a system send their parts of the traffic.
func (d dialect) play(t *testing.T, r *random, traffic []exchange, dial func(*connect.Target) net.Conn) {
	seed, served := r.Uint64(), make(chan error, 1)
	to := brokenSystem(t, func(c net.Conn) {
		defer c.Close()
		served <- d.serve(newPeer(c, seed), traffic)
	})
	to.Login, to.Password, to.Extra["tls"] = "", "", json.RawMessage(`"off"`)
	if d.configure != nil {
		d.configure(to)
	}
	driver := newPeer(dial(to), r.Uint64())
	if d.logIn != nil {
		d.logIn(driver)
	}
	sender, next := &peer{Conn: driver.Conn}, make(chan []byte, len(traffic))
	var sending sync.WaitGroup
	sending.Go(func() {
		for request := range next {
			sender.send(request)
		}
	})
	for sent, i := 0, 0; i < len(traffic); i++ {
		for ; sent <= i || sent < len(traffic) && d.pipelined && r.IntN(3) > 0; sent++ {
			next <- traffic[sent].request
		}
		driver.expect(traffic[i].answer)
	}
	close(next)
	if driver.err != nil {
		_ = driver.Close()
	}
	sending.Wait()
	_ = driver.Close()
	if err := <-served; driver.err != nil || sender.err != nil || err != nil {
		t.Errorf("the driver: %v\nthe system: %v", errors.Join(driver.err, sender.err), err)
	}
}

// serve plays the part of the system.
func (d dialect) serve(system *peer, traffic []exchange) error {
	if d.accept != nil {
		d.accept(system)
	}
	for _, x := range traffic {
		system.expect(x.request)
		system.send(x.answer)
	}
	system.expect([]byte(d.goodbye))
	if system.err != nil {
		return system.err
	}
	if rest, _ := io.ReadAll(system.in); len(rest) > 0 {
		return fmt.Errorf("after the end: %.40q", rest)
	}
	return nil
}
