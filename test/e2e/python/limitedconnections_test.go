package python

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

const carelessDrivers = `
from urllib.request import urlopen

import psycopg2
import pymysql
from redis import Redis
from windrow import task

@task(connections=["db", "maria", "cache", "spare", "api", "untrusted"])
def evaluate(code: str) -> str:
    try:
        return repr(eval(code))
    except BaseException as e:
        return f"caught {type(e).__name__}"
`

// TestConnections_refusalsCannotBeCaught checks refusals that come after the stream has opened, on a worker node.
// The errors of the external systems themselves stay ordinary ones.
func TestConnections_refusalsCannotBeCaught(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	db, maria, cache := testservice.Postgres(t), testservice.MariaDB(t), testservice.Redis(t)
	api, untrusted := httptest.NewServer(http.NotFoundHandler()), httptest.NewTLSServer(http.NotFoundHandler())
	defer api.Close()
	defer untrusted.Close()
	cluster := inprocess.NewCluster(t, 1, "--role", "server", "--secrets-key-file", testnode.SecretsKey(t))
	cluster.AddWorker("--egress-allow", "127.0.0.0/8")
	c := cluster.Client()

	const settings = `{"type": %q, "host": %q, "port": %d, "login": %q, "password": %q, "schema": %q}`
	putConnections(t, c, map[string]string{
		"db":        fmt.Sprintf(settings, "postgres", db.Host, db.Port, db.Login, db.Password, db.Database),
		"maria":     fmt.Sprintf(settings, "mysql", maria.Host, maria.Port, maria.Login, maria.Password, maria.Database),
		"cache":     fmt.Sprintf(settings, "redis", cache.Host, cache.Port, cache.Login, cache.Password, ""),
		"spare":     fmt.Sprintf(settings, "redis", cache.Host, cache.Port, cache.Login, cache.Password, ""),
		"api":       fmt.Sprintf(`{"base_url": %q}`, api.URL+"/v1"),
		"untrusted": fmt.Sprintf(`{"base_url": %q}`, untrusted.URL),
	})
	if _, err := source.Push(t, c, "careless", ".", map[string]string{
		"job.py":           carelessDrivers,
		"requirements.txt": "psycopg2\npymysql\nredis\n",
		"pyproject.toml":   "[tool.windrow]\noptional-hosts = ['spare']\n",
	}); err != nil {
		t.Fatal(err)
	}

	for _, x := range []struct{ code, want string }{
		{`psycopg2.connect(host="db", dbname="other")`, `no_connection: connection db: database "other"`},
		{`psycopg2.connect(host="db").cursor().execute("nonsense")`, "caught SyntaxError"},
		{`pymysql.connect(host="maria", user="u", database="other")`, "no_connection: connection maria is for database"},
		{`pymysql.connect(host="maria", user="u").select_db("other")`, "no_connection: connection maria is for database"},
		{`Redis("cache", db=3).get("a")`, "no_connection: the Redis command SELECT"},
		{`Redis("cache").flushall()`, "no_connection: the Redis command FLUSHALL"},
		{`Redis("cache").get("a")`, "None"},
		{`Redis("spare").flushall()`, "caught ResponseError"},
		{`urlopen("` + api.URL + `/v2")`, "no_connection: connection api allows only URLs"},
		{`urlopen("` + api.URL + `/v1")`, "caught HTTPError"},
		{`urlopen("http://untrusted/")`, "no_connection: connection untrusted: the certificate"},
	} {
		if got := answer(t, c, "careless.evaluate", x.code); !strings.HasPrefix(got, x.want) {
			t.Errorf("%s: got %q, want %q", x.code, got, x.want)
		}
	}
}
