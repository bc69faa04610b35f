package python

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

// nightly is a pipeline that loads orders into a database, with real services. The one in Python
// is examples/python/nightly.
type nightly struct {
	t      *testing.T
	node   *testnode.Node
	client *windrow.Client
	orders int
	run    string // id
	db     *testservice.Server
	post   *mailbox.Server
}

// newNightly starts the services.
func newNightly(t *testing.T, n *testnode.Node) *nightly {
	t.Helper()
	orders := 6_000
	if os.Getenv("WINDROW_LONG") != "" {
		orders = 900_000
	}
	p := &nightly{t: t, node: n, client: n.Client().WithNamespace("shop"), orders: orders, db: testservice.Postgres(t), post: mailbox.Start(t, mailbox.Options{})}
	p.connect()
	return p
}

// checkNightlyPipeline runs the example in Python.
func checkNightlyPipeline(t *testing.T, n *testnode.Node) {
	t.Helper()
	p := newNightly(t, n)
	p.push("    number, day,", "    if line[0] == '5000':\n        from windrow import Fatal\n        raise Fatal('order 5000 is strange')\n    number, day,")
	p.survive(func() { p.push("", "") })
}

// nightlyInGo is the workflow of testdata/nightly.
const nightlyInGo = `{"defaults": {"retry": {"max": 1000, "backoff": "100ms", "max_backoff": "1s"}}, "tasks": {
	"fetch": {"task": "nightly.fetch", "input": "2027-01-31"},
	"load": {"map": {"over": "${tasks.fetch.result}", "do": {"task": "nightly.load"}, "max_parallel": 4}},
	"report": {"task": "nightly.report", "input": "2027-01-31", "after": ["load"]}}}`

// TestDrivers_nightlyPipeline runs the same in Go, with pgx.
func TestDrivers_nightlyPipeline(t *testing.T) {
	if os.Getenv("WINDROW_TEST_DRIVERS") == "" {
		t.Skip("run make drivers")
	}
	module := filepath.Join(t.TempDir(), "nightly.wasm")
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-buildmode=c-shared", "-o", module, ".")
	build.Dir, build.Env = "testdata/nightly", append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	p := newNightly(t, testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1", "--module-limits", "10"))
	if _, _, err := p.client.Modules.PushFile(t.Context(), "nightly", module); err != nil {
		t.Fatal(err)
	}
	if _, err := p.client.Workflows.PutText(t.Context(), "nightly", []byte(nightlyInGo), false, false); err != nil {
		t.Fatal(err)
	}
	p.exec("CREATE TABLE orders (id text PRIMARY KEY, day text, total int, CONSTRAINT strange CHECK (id <> '5000'))")
	p.survive(func() { p.exec("ALTER TABLE orders DROP CONSTRAINT strange") })
}

// survive runs the pipeline. It kills the node while the orders are loaded, and stops the
// database. One task fails because of a strange order, until correct is called. Then each order
// must be stored exactly once. With WINDROW_LONG=1, the orders have 50 MB.
func (p *nightly) survive(correct func()) {
	p.t.Helper()
	ctx := p.t.Context()
	started, err := p.client.Workflows.Start(ctx, "nightly", wire.WorkflowStart{})
	if err != nil {
		p.t.Fatal(err)
	}
	p.run = started.ID

	p.waitStored(p.orders / 3)
	p.node.Kill()
	p.node.Start()
	p.waitStored(p.orders * 2 / 3)
	p.db.Stop()
	p.db.Start()

	run, err := p.client.Runs.Wait(ctx, p.run)
	if err != nil || run.Error == nil || !strings.HasPrefix(run.Error.Message, "item ") || !strings.Contains(run.Error.Message, "strange") {
		p.t.Fatalf("the run ended with %+v, %v", run, err)
	}
	correct()
	if _, err := p.client.Runs.Clear(ctx, p.run, wire.Clear{FailedOnly: true}); err != nil {
		p.t.Fatal(err)
	}
	if run, err = p.client.Runs.Wait(ctx, p.run); err != nil || run.State != "success" {
		p.t.Fatalf("after the correction, the run ended with %+v, %v", run, err)
	}
	p.check()
}

// connect starts the shop, and stores all connections.
func (p *nightly) connect() {
	p.t.Helper()
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		day := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/orders/"), ".csv")
		file := []byte("id,day,country,item,count,price,status\n")
		for id := range p.orders {
			file = fmt.Appendf(file, "%d,%s,de,%s,2,\"4,50\",paid\n", id, day, "green tea from Assam")
		}
		w.Header().Set("Content-Length", fmt.Sprint(len(file)))
		_, _ = w.Write(file)
	}))
	p.t.Cleanup(shop.Close)
	connect(p.t, p.client, "warehouse", "postgres", p.db)
	for name, c := range map[string]wire.ConnectionSettings{
		"shop": {Type: "http", BaseURL: shop.URL},
		"mail": {Type: "smtp", Host: "127.0.0.1", Port: uint32(p.post.Port), Extra: map[string]json.RawMessage{
			"tls": json.RawMessage(`"off"`), "from_email": json.RawMessage(`"shop@example.com"`)}},
	} {
		if _, err := p.client.Connections.Put(p.t.Context(), name, c); err != nil {
			p.t.Fatal(err)
		}
	}
}

// push uploads the example. It replaces a text of orders.py, and lets tasks try again earlier and
// more often.
func (p *nightly) push(old, text string) {
	p.t.Helper()
	files := map[string]string{}
	for _, name := range []string{"nightly.py", "orders.py", "requirements.txt"} {
		b, err := os.ReadFile(filepath.Join("../../../examples/python/nightly", name))
		if err != nil {
			p.t.Fatal(err)
		}
		files["nightly/"+name] = string(b)
	}
	for _, change := range [][3]string{{"nightly/nightly.py", `"retry": 5, "backoff": "5s"`, `"retry": 1000, "backoff": "100ms", "max_backoff": "1s"`}, {"nightly/orders.py", old, text}} {
		if !strings.Contains(files[change[0]], change[1]) {
			p.t.Fatalf("%s has no %q", change[0], change[1])
		}
		files[change[0]] = strings.Replace(files[change[0]], change[1], change[2], 1)
	}
	if _, err := source.Push(p.t, p.client, "nightly", "nightly", files); err != nil {
		p.t.Fatal(err)
	}
}

// query returns the numbers that a query selects.
func (p *nightly) query(sql string, numbers ...any) error {
	db, err := p.open()
	if err != nil {
		return err
	}
	defer func() { _ = db.Close(p.t.Context()) }()
	return db.QueryRow(p.t.Context(), sql).Scan(numbers...)
}

// exec changes the tables.
func (p *nightly) exec(sql string) {
	p.t.Helper()
	db, err := p.open()
	if err != nil {
		p.t.Fatal(err)
	}
	defer func() { _ = db.Close(p.t.Context()) }()
	if _, err := db.Exec(p.t.Context(), sql); err != nil {
		p.t.Fatal(err)
	}
}

func (p *nightly) open() (*pgx.Conn, error) {
	return pgx.Connect(p.t.Context(), fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s sslmode=require", p.db.Host, p.db.Port, p.db.Login, p.db.Password, p.db.Database))
}

// waitStored waits until the database has a number of orders. The run must not end before.
func (p *nightly) waitStored(least int) {
	p.t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for stored := 0; ; <-tick.C {
		if err := p.query("SELECT count(*) FROM orders", &stored); err == nil && stored >= least {
			return
		}
		if run, err := p.client.Runs.Get(p.t.Context(), p.run); err != nil || !run.FinishedAt.IsZero() {
			p.t.Fatalf("with %d of %d orders, the run is %+v, %v", stored, p.orders, run, err)
		}
	}
}

// check checks the orders and the report.
func (p *nightly) check() {
	p.t.Helper()
	var stored, different, total int
	if err := p.query("SELECT count(*), count(DISTINCT id), sum(total)::int FROM orders", &stored, &different, &total); err != nil {
		p.t.Fatal(err)
	}
	if stored != p.orders || different != p.orders || total != 9*p.orders {
		p.t.Errorf("of %d orders, the database has %d, %d of them different, with a total of %d", p.orders, stored, different, total)
	}
	mails := p.post.Mails()
	if len(mails) != 1 || !strings.HasPrefix(mails[0].Header.Get("Subject"), "Orders of 20") {
		p.t.Errorf("got the mails %+v", mails)
	}
}
