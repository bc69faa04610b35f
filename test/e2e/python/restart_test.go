package python

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

// connected has a task with default options that keeps its sessions open during a slow request.
const connected = `
# /// script
# dependencies = ["psycopg2", "redis"]
# ///
import urllib.request

import psycopg2
import redis
from windrow import context, task

@task(connections=["db", "cache", "slow"])
def count() -> int:
    cache = redis.Redis(host="cache")
    cache.incr(context.task_id)
    with psycopg2.connect(host="db") as db, db.cursor() as cursor:
        cursor.execute("SELECT pg_sleep(0.1)")
        urllib.request.urlopen("http://slow/").read()
        cursor.execute("SELECT %s", [int(cache.get(context.task_id))])
        return cursor.fetchone()[0]
`

// TestRollingRestart_disturbsNoConnection restarts three servers and two workers three times each, while tasks use
// PostgreSQL, Redis and HTTP. No task may fail or run twice. The short form restarts each server once.
func TestRollingRestart_disturbsNoConnection(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	db, cache := testservice.Postgres(t), testservice.Redis(t)
	slow := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-time.After(time.Second) }))
	defer slow.Close()
	c := testnode.NewCluster(t, 3, "--role", "server", "--secrets-key-file", testnode.SecretsKey(t))
	restarts := slices.Clone(c.Nodes)
	worker := c.AddWorker("--egress-allow", "127.0.0.0/8")
	if os.Getenv("WINDROW_LONG") != "" {
		restarts = slices.Repeat(append(restarts, worker, c.AddWorker("--egress-allow", "127.0.0.0/8")), 3)
	}
	for name, connection := range map[string]map[string]any{
		"db":    {"type": "postgres", "host": db.Host, "port": db.Port, "login": db.Login, "password": db.Password, "schema": db.Database},
		"cache": {"type": "redis", "host": cache.Host, "port": cache.Port, "login": cache.Login, "password": cache.Password},
		"slow":  {"type": "http", "base_url": slow.URL},
	} {
		body, _ := json.Marshal(connection)
		if a := c.Leader().Do("PUT", "/v1/connections/"+name, strings.NewReader(string(body)), "Content-Type: application/json"); a.Status != 201 {
			t.Fatalf("%s", a.Body)
		}
	}
	client := c.Client()
	if _, err := source.Push(t, client, "connected", "connected.py", map[string]string{"connected.py": connected}); err != nil {
		t.Fatal(err)
	}

	const callers = 12
	var finished atomic.Int64
	var stop atomic.Bool
	var calls sync.WaitGroup
	defer calls.Wait()
	defer stop.Store(true)
	for range callers {
		calls.Go(func() {
			for !stop.Load() && !t.Failed() {
				task, err := client.Tasks.SubmitWait(t.Context(), wire.Call{Task: "connected.count"})
				if err != nil {
					t.Error(err)
				} else if string(task.Result) != "1" || task.Delivery != 1 {
					t.Errorf("task %s has run %s times in %d deliveries: %+v", task.ID, task.Result, task.Delivery, task.Error)
				}
				finished.Add(1)
			}
		})
	}
	for _, n := range restarts {
		goal := finished.Load() + callers
		testnode.Poll(t, "more tasks to finish", func() error {
			if missing := goal - finished.Load(); missing > 0 && !t.Failed() {
				return fmt.Errorf("%d are missing", missing)
			}
			return nil
		})
		if code := n.Stop(); code != 0 {
			t.Errorf("exit code %d", code)
		}
		n.Start()
	}
	t.Logf("%d tasks during %d restarts", finished.Load(), len(restarts))
}
