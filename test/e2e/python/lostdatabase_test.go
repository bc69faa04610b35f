package python

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

const drafts = `
# /// script
# dependencies = ["psycopg2"]
# ///
import psycopg2
from windrow import context, task

@task(connections=["warehouse"], retry=50, backoff=0.1)
def publish(text: str) -> list:
    with psycopg2.connect(host="warehouse") as db, db.cursor() as cursor:
        cursor.execute("CREATE TEMPORARY TABLE draft AS SELECT %s AS text", [text])
        cursor.execute("SELECT pg_sleep(%s)", [60 if context.attempt == 1 and text == "lost" else 0])
        cursor.execute("SELECT text FROM draft")
        return cursor.fetchone()
`

// checkLostDatabase verifies that a task whose database is lost fails at once, and succeeds
// in a later attempt. Each attempt creates a temporary table with the same name.
func checkLostDatabase(t *testing.T, c *windrow.Client, s *testservice.Server) {
	t.Helper()
	if _, err := source.Push(t, c, "drafts", "drafts.py", map[string]string{"drafts.py": drafts}); err != nil {
		t.Fatal(err)
	}
	publish := func(text string) string {
		t.Helper()
		sent, err := c.Tasks.Submit(t.Context(), wire.Call{Task: "drafts.publish", Args: fmt.Appendf(nil, "[%q]", text)})
		if err != nil {
			t.Fatal(err)
		}
		return sent.ID
	}
	expect := func(id, want string) {
		t.Helper()
		got, err := c.Tasks.Wait(t.Context(), id)
		if err != nil || string(got.Result) != want {
			t.Errorf("got %s, %+v, %v, want %s", got.Result, got.Error, err, want)
		}
	}
	for range 3 {
		expect(publish("first"), `["first"]`)
	}
	lost := publish("lost")
	testnode.Poll(t, "the query", func() error { return sleeps(t.Context(), s) })
	s.Stop()
	s.Start()
	expect(lost, `["lost"]`)
}

// sleeps returns an error unless a session of the server sleeps.
func sleeps(ctx context.Context, s *testservice.Server) error {
	db, err := pgconn.Connect(ctx, fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s sslmode=require", s.Host, s.Port, s.Login, s.Password, s.Database))
	if err != nil {
		return err
	}
	defer func() { _ = db.Close(ctx) }()
	rows := db.ExecParams(ctx, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'", nil, nil, nil, nil).Read()
	if rows.Err == nil && len(rows.Rows) == 0 {
		return errors.New("no session sleeps")
	}
	return rows.Err
}
