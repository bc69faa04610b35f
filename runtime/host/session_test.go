package host

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/test/testservice"
)

func TestSessions(t *testing.T) {
	h := newLanguageHost(t)
	files := driverFiles(t, "sessions.py")
	wheels, _ := filepath.Glob("../builtin/tasks/pymysql-*.whl")
	files["pymysql.zip"] = wheels[0]
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "sessions"}, files)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	s, database := newSystems(t), testservice.Postgres(t)
	s.add("warehouse", "postgres", database)
	s.add("bank", "postgres", database)
	s.targets["bank"].Extra["exactly_once"] = json.RawMessage("true")
	s.add("shop", "mysql", testservice.MariaDB(t))
	s.addHTTP()
	for _, c := range [][2]string{
		{"postgres", `"psycopg","warehouse"`}, {"postgres", `"psycopg2","warehouse"`}, {"postgres", `"psycopg","bank"`}, {"postgres", `"psycopg2","bank"`},
		{"mysql"}, {"web"}, {"unmarked"}, {"pipelines"}, {"settings"},
	} {
		t.Run(c[0]+c[1], func(t *testing.T) { (&fakeCluster{h: h, systems: s}).finish(t, call(m, c[0], `{"args":[`+c[1]+`]}`)) })
	}
	for _, driver := range []string{"psycopg", "psycopg2"} {
		t.Run("exactly once with "+driver, func(t *testing.T) {
			const count = 60
			c := &fakeCluster{h: h, systems: s, faults: true}
			c.finish(t, call(m, "transfers", fmt.Sprintf(`{"args":[%q,%d]}`, driver, count)))
			t.Log(c.current, "attempts")
			if c.children != count || c.added != count {
				t.Errorf("%d transfers have started %d children, and counted to %d", count, c.children, c.added)
			}
		})
	}
}

// fakeCluster runs the attempts of one task. With faults, it cuts connections at commits, and gives up attempts, of which half go on.
type fakeCluster struct {
	h               *Host
	systems         *systems
	faults          bool
	children, added int64

	mu      sync.Mutex
	current int
	record  []byte
	series  []byte
}

func (c *fakeCluster) finish(t *testing.T, first *Attempt) {
	t.Helper()
	c.series = newSeries()
	for next := *first; c.current < 500; {
		var o queue.Outcome
		select {
		case <-c.prepare(&next):
			continue
		case r := <-submit(c.h, new(next)):
			o = r.Outcome
		}
		if !o.OK && c.faults && o.Error.Type == queue.ErrOutage {
			continue // the cluster postpones the task, and the next attempt requests the same children
		}
		if !o.OK {
			t.Fatalf("%+v\n%s", o.Error, o.Log)
		}
		c.children += int64(len(o.Children))
		if len(o.State) > 0 {
			c.added += o.State[0].Add
		}
		if o.Defer == nil {
			return
		}
		c.record, next.Input = o.Record.Data, []byte(`{"resume":{}}`)
		c.series = newSeries()
	}
	t.Fatal("the task does not end")
}

func newSeries() []byte { return fmt.Appendf(nil, "%016x0000", rand.Uint64()) }

// prepare makes an attempt the current one. The channel is closed if the cluster gives it up.
func (c *fakeCluster) prepare(a *Attempt) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current++
	a.ID[15]++ // so that a kill ends only this one
	lost, number, id, record := make(chan struct{}), c.current, a.ID, c.record
	a.Record, a.Timeout, a.MemoryLimit = record, time.Minute, 256<<20
	a.OnStream = func(r StreamRequest) {
		if c.faults {
			r = cutRequest{r}
		}
		go c.systems.serve(r)
	}
	a.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
		c.mu.Lock()
		defer c.mu.Unlock()
		switch {
		case op == frame.OpExtendRecord && number != c.current:
			c.h.Kill(id, queue.ErrWorkerLost)
			return
		case op == frame.OpExtendRecord:
			c.record = slices.Concat(record, frame.DecodeRecordExtension(data).Parts)
			reply(0, c.series)
			return
		case op == abi.OpKept && number == c.current && rand.N(8) == 0:
			c.current++
			close(lost)
			if rand.N(2) == 0 {
				c.h.Kill(id, queue.ErrWorkerLost)
			}
		}
		reply(0, nil)
	}
	return lost
}

type cutRequest struct{ StreamRequest }

func (r cutRequest) Accept(flags uint32) net.Conn { return cutConn{r.StreamRequest.Accept(flags)} }

// cutConn loses some commits, some answers to them, and some connections at a wait.
type cutConn struct{ net.Conn }

func (c cutConn) cuts(p []byte) bool {
	return (bytes.Contains(p, []byte("COMMIT\x00")) && rand.N(8) == 0 || bytes.Contains(p, []byte("pg_cursors")) && rand.N(3) == 0) && c.Close() == nil
}

func (c cutConn) Read(p []byte) (int, error) {
	if n, err := c.Conn.Read(p); !c.cuts(p[:n]) {
		return n, err
	}
	return 0, io.EOF
}

func (c cutConn) Write(p []byte) (int, error) {
	c.cuts(p)
	return c.Conn.Write(p)
}
