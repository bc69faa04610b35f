//go:build linux

// Package connection measures large transfers through connections against direct ones, and how they
// delay an unrelated task.
package connection

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/redis/go-redis/v9"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

var (
	mib    = flag.Int("mib", 0, "size of a transfer in MiB; without it, nothing is measured")
	rounds = flag.Int("rounds", 3, "rounds of each measure")
	worker = flag.Bool("worker", false, "run the tasks on a worker node, which fetches the credentials from a server")
)

// job is the argument of transfer.py.
type job struct {
	Port     uint32 `json:"port"`
	Login    string `json:"login"`
	LoggedIn string `json:"logged_in"` // the end of the answer to the login
	Request  string `json:"request"`
	Upload   int    `json:"upload"`   // bytes after the request
	Download int    `json:"download"` // bytes of the answer to wait for
}

// TestTransfers prints the medians of all rounds. The direct transfer and the task take turns.
func TestTransfers(t *testing.T) {
	if *mib == 0 {
		t.Skip("run go test ./test/bench/connection -v -timeout 1h -mib 1024")
	}
	c := start(t)
	var quiet []time.Duration
	for range 300 {
		quiet = append(quiet, idle(t, c))
	}
	t.Logf("without a transfer, the unrelated task has a p99 of %s", p99(quiet))
	for _, system := range []struct {
		name  string
		start func(*testing.T) (wire.ConnectionSettings, job)
	}{
		{"tcp", web("tcp", "application/octet-stream")}, {"HTTP binary", web("http", "application/octet-stream")},
		{"HTTP text", web("http", "application/json")}, {"HTTP upload", web("http", "")}, {"PostgreSQL", postgres}, {"Redis", cache},
	} {
		t.Run(system.name, func(t *testing.T) {
			settings, j := system.start(t)
			_, err := c.Connections.Put(t.Context(), "system", settings)
			must(t, err)
			defer func() { must(t, c.Connections.Delete(t.Context(), "system")) }()
			var direct, connected []float64
			var unrelated []time.Duration
			for range *rounds {
				direct = append(direct, float64(*mib)/directly(t, j))
				connected = append(connected, float64(*mib)/inTask(t, c, j, func() { unrelated = append(unrelated, idle(t, c)) }))
			}
			t.Logf("directly %.0f MiB/s, through a connection %.0f MiB/s (%.0f%%); the unrelated task has a p99 of %s in %d calls",
				median(direct), median(connected), 100*median(connected)/median(direct), p99(unrelated), len(unrelated))
		})
	}
}

// start starts the nodes, with the task that transfers and an unrelated one.
func start(t *testing.T) *windrow.Client {
	flags := []string{"--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1"}
	var c *windrow.Client
	if *worker {
		cluster := testnode.NewCluster(t, 1, append(flags, "--role", "server")...)
		cluster.AddWorker("--egress-allow", "127.0.0.1", "--concurrency", "2")
		c = cluster.Client()
	} else {
		c = testnode.Start(t, append(flags, "--concurrency", "2")...).Client()
	}
	for name, code := range map[string]string{"transfer": docs.Read(t, "transfer.py"), "other": "from windrow import task\n@task\ndef idle(): pass\n"} {
		_, err := source.Push(t, c, name, name+".py", map[string]string{name + ".py": code})
		must(t, err)
	}
	return c
}

// directly returns the seconds of a transfer with the Python of this machine.
func directly(t *testing.T, j job) float64 {
	cmd := exec.CommandContext(t.Context(), "python3", "-B", "transfer.py")
	cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(checkout.Root(t), "sdk", "python"))
	cmd.Stdin, cmd.Stderr = bytes.NewReader(windrow.JSON(j)), t.Output()
	out, err := cmd.Output()
	must(t, err)
	seconds, err := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
	must(t, err)
	return seconds
}

// inTask returns the seconds of a transfer in a task. It calls a function every 20 ms in the meantime.
func inTask(t *testing.T, c *windrow.Client, j job, meanwhile func()) (seconds float64) {
	ended := make(chan error, 1)
	go func() {
		task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "transfer.transfer", Args: windrow.JSON([]job{j})})
		if err == nil {
			if seconds, err = strconv.ParseFloat(string(task.Result), 64); err != nil {
				err = fmt.Errorf("%+v: %w", task.Error, err)
			}
		}
		ended <- err
	}()
	for tick := time.Tick(20 * time.Millisecond); ; {
		meanwhile()
		select {
		case err := <-ended:
			must(t, err)
			return seconds
		case <-tick:
		}
	}
}

// idle returns the time of a task that does nothing.
func idle(t *testing.T, c *windrow.Client) time.Duration {
	began := time.Now()
	task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "other.idle"})
	if err != nil || task.Error != nil {
		t.Fatalf("%+v, %v", task, err)
	}
	return time.Since(began)
}

// web returns a function that starts a web server. It sends a body of a type, or without one receives a body.
func web(kind, contentType string) func(*testing.T) (wire.ConnectionSettings, job) {
	return func(t *testing.T) (wire.ConnectionSettings, job) {
		part := bytes.Repeat([]byte(`{"id": 12345, "name": "Example"}`), 1<<20/32)
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, err := io.Copy(io.Discard, r.Body); err != nil || contentType == "" {
				return
			}
			w.Header().Set("Content-Type", contentType)
			w.Header().Set("Content-Length", strconv.Itoa(*mib<<20))
			for range *mib {
				_, _ = w.Write(part)
			}
		}))
		t.Cleanup(s.Close)
		j := job{Port: uint32(s.Listener.Addr().(*net.TCPAddr).Port), Request: "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", Download: *mib << 20}
		if contentType == "" {
			j.Request, j.Upload, j.Download = fmt.Sprintf("PUT / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n", *mib<<20), *mib<<20, 1
		}
		if kind == "tcp" {
			return wire.ConnectionSettings{Type: kind, Host: "127.0.0.1", Port: j.Port}, j
		}
		return wire.ConnectionSettings{BaseURL: s.URL, Token: new("c2VjcmV0LXRva2VuLXdpdGgtNDAtY2hhcmFjdGVycw")}, j
	}
}

// postgres starts a server that sends rows of 1 KiB. It needs neither TLS nor a password.
func postgres(t *testing.T) (wire.ConnectionSettings, job) {
	s := testservice.Postgres(t)
	must(t, os.WriteFile(filepath.Join(s.Dir, "hba"), []byte("host all all 127.0.0.1/32 trust\n"), 0o600))
	db, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgres://%s:%s@%s/postgres?sslmode=require", s.Login, s.Password, s.Addr()))
	must(t, err)
	must(t, db.Exec(t.Context(), "SELECT pg_reload_conf()").Close())
	must(t, db.Close(t.Context()))
	sized := func(body string) string {
		return string(binary.BigEndian.AppendUint32(nil, uint32(len(body)+4))) + body
	}
	return wire.ConnectionSettings{Type: "postgres", Host: s.Host, Port: uint32(s.Port), Schema: s.Database, Login: s.Login, Extra: noTLS}, job{
		Port: uint32(s.Port), Login: sized("\x00\x03\x00\x00user\x00" + s.Login + "\x00database\x00postgres\x00\x00"), LoggedIn: "Z\x00\x00\x00\x05I",
		Request: "Q" + sized(fmt.Sprintf("SELECT repeat('x', 1013) FROM (SELECT generate_series(1, %d)) AS n\x00", *mib<<10)), Download: *mib << 20,
	}
}

var noTLS = map[string]json.RawMessage{"tls": windrow.JSON("off")}

// cache starts a Redis that sends values of 1 MiB.
func cache(t *testing.T) (wire.ConnectionSettings, job) {
	s := testservice.Redis(t)
	c := redis.NewClient(&redis.Options{Addr: s.Addr(), Password: s.Password})
	must(t, c.Set(t.Context(), "key", make([]byte, 1<<20), 0).Err())
	must(t, c.Close())
	return wire.ConnectionSettings{Type: "redis", Host: s.Host, Port: uint32(s.Port), Password: &s.Password, Extra: noTLS}, job{
		Port: uint32(s.Port), Login: "AUTH " + s.Password + "\r\n", LoggedIn: "+OK\r\n", Request: strings.Repeat("GET key\r\n", *mib), Download: *mib << 20,
	}
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func p99(values []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(values))[len(values)*99/100].Round(100 * time.Microsecond)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
