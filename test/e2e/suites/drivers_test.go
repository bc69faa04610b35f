package suites

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/redis/go-redis/v9"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testservice"
)

// TestDriverSuites prints the counts of each suite, and each test that passes only directly or only in a sandbox.
// It fails if such a difference has no known reason.
func TestDriverSuites(t *testing.T) {
	forEach(t, driverSuites, func(t *testing.T, h *harness) {
		want, got := h.run(t, directly, nil), h.run(t, inSandbox, nil)
		t.Logf("%s: %v", directly, want)
		t.Logf("%s: %v", inSandbox, got)
		if want.count("passed") == 0 {
			t.Errorf("no test has passed: %v", slices.Collect(maps.Values(want)))
		}
		unknown := explain(t, h.reasons, want.differences(got), func(test string) string {
			return fmt.Sprintf("%s: %s %v; %s %v", test, directly, want[test], inSandbox, got[test])
		})
		if len(unknown) > 0 {
			tcp := h.run(t, overTCP, unknown)
			for test := range unknown {
				t.Errorf("%s differs without a known reason; %s %v", test, overTCP, tcp[test])
			}
		}
	})
}

var (
	djangoArchives = []archive{
		{name: "django==6.1.4", sha256: "15426d60693e8d1cdeb73cbbb776a2222a6953cf9e16de32e303bd9581e3cbef", files: []string{"tests/backends"}},
	}
	djangoArgs = []string{"-o", "python_files=test*.py", "--ignore=tests/backends/oracle", "--ignore=tests/backends/sqlite"}
)

// driverSuites lists the cheap ones first.
var driverSuites = []suite{
	{
		name: "down", archives: []archive{{root: "down", files: []string{"test_down.py"}}}, parts: []string{"test_down.py"}, start: startNothing,
		packages: []string{"psycopg[binary]", "psycopg2-binary", "pymysql", "redis", "requests"},
	},
	{
		name: "pymysql", parts: []string{"pymysql/tests"}, prepare: "pymysql", inPackage: true, start: startPyMySQL,
		archives: []archive{{
			name: "p/python-pymysql/python-pymysql_1.1.1.orig.tar.xz", sha256: "a501d7580f3db3738272838d01d31701c14cd3f3db804f798f6f3324ef83821e",
			files: []string{"pymysql/tests"},
		}},
		packages: []string{"pymysql"}, imports: []string{"pymysql"}, reasons: mysqlReasons,
	},
	{
		name: "psycopg2", archives: []archive{{name: "psycopg2==2.9.13", files: []string{"tests"}}}, parts: []string{"tests"}, start: startPsycopg,
		packages: []string{"psycopg2-binary"}, imports: []string{"psycopg2.extras"}, reasons: postgresReasons,
	},
	{
		name: "redis", parts: redisParts(), start: startRedis,
		archives: []archive{{name: "redis==8.2.1", sha256: "5006c60d5f9d2e907cd8e6c6c86353cac4e98373a3325f12bbfca8d160c5f9c7", files: []string{"tests"}}},
		args:     []string{"-p", "pytest_asyncio.plugin", "-o", "asyncio_mode=auto", "-m", "not onlycluster and not redismod and not ssl and not cp_integration"},
		packages: []string{"redis", "pytest-asyncio"}, imports: []string{"redis.asyncio", "pytest_asyncio.plugin"}, reasons: redisReasons,
	},
	{
		name: "psycopg", parts: []string{"tests/pq", "tests/test_*.py", "tests/types/test_*.py"}, start: startPsycopg,
		archives: []archive{{
			name: "p/psycopg3/psycopg3_3.3.5.orig.tar.xz", sha256: "790b75b29062c289a03de41da4040fdcc19779e2e634c74079b08c399cfddf1f", files: []string{"tests"},
		}},
		args:     []string{"-p", "anyio.pytest_plugin", "-m", "not mypy and not refcount and not timing"}, // they test no connection, or need a quiet machine
		leftOut:  `test_copy_big_size`,                                                                    // drawing their random data takes minutes; TestPythonDrivers sends large values
		packages: []string{"psycopg[binary]", "anyio", "tzdata"}, imports: []string{"psycopg", "anyio.pytest_plugin"}, reasons: postgresReasons,
	},
	{
		name: "django-postgresql", archives: djangoArchives, parts: []string{"tests/backends"}, args: djangoArgs, prepare: "django",
		start:    func(t *testing.T) *system { return forDjango("postgresql", "postgres", startPostgres(t)) },
		packages: []string{"django", "psycopg[binary]", "tzdata"}, imports: []string{"django.test", "psycopg"}, reasons: postgresReasons,
	},
	{
		name: "django-mysql", archives: djangoArchives, parts: []string{"tests/backends"}, args: djangoArgs, prepare: "django",
		start:    func(t *testing.T) *system { return forDjango("mysql", "mysql", startMariaDB(t)) },
		packages: []string{"django", "pymysql", "tzdata"}, imports: []string{"django.test", "pymysql"}, reasons: mysqlReasons,
	},
}

// redisParts returns the files that use one ordinary server. The others need a cluster, sentinels or modules, or no server.
func redisParts() (parts []string) {
	for _, name := range []string{
		"cache", "client", "commands", "connection", "connection_pool", "credentials", "encoding", "function", "hash", "keyspace_notifications",
		"lock", "monitor", "pipeline", "pubsub", "retry", "scripting",
	} {
		parts = append(parts, "tests/test_"+name+".py", "tests/test_asyncio/test_"+name+".py")
	}
	return parts
}

// connectionTo returns a connection to a server. An attempt can open 32 streams, and some tests do not close theirs.
func connectionTo(s *testservice.Server, kind, database string) wire.ConnectionSettings {
	return wire.ConnectionSettings{
		Type: kind, Host: s.Host, Port: uint32(s.Port), Schema: database, Login: s.Login, Password: &s.Password,
		Extra: map[string]json.RawMessage{"pool_size": windrow.JSON(32), "tls": windrow.JSON("off")},
	}
}

func startNothing(*testing.T) *system {
	all := map[string]wire.ConnectionSettings{}
	for kind, port := range map[string]uint32{"postgres": 1, "mysql": 2, "redis": 3, "smtp": 5} {
		all[kind] = wire.ConnectionSettings{Type: kind, Host: "127.0.0.1", Port: port}
	}
	all["http"] = wire.ConnectionSettings{BaseURL: "http://127.0.0.1:4"}
	return &system{connections: all}
}

// startPostgres starts a server with the databases db and other. It needs no TLS, which a driver in a sandbox cannot do itself.
func startPostgres(t *testing.T) *testservice.Server {
	s := testservice.Postgres(t)
	must(t, os.WriteFile(filepath.Join(s.Dir, "hba"), []byte("hostnossl all all 127.0.0.1/32 scram-sha-256\n"), 0o600))
	db, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgres://%s:%s@%s/postgres?sslmode=require", s.Login, s.Password, s.Addr()))
	must(t, err)
	for _, query := range []string{"SELECT pg_reload_conf()", "CREATE DATABASE db", "CREATE DATABASE other"} {
		must(t, db.Exec(t.Context(), query).Close())
	}
	must(t, db.Close(t.Context()))
	return s
}

func startPsycopg(t *testing.T) *system {
	s := startPostgres(t)
	return &system{
		env: map[string]string{
			"PSYCOPG_TEST_DSN": fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=db", s.Host, s.Port, s.Login, s.Password),
			"PSYCOPG2_TESTDB":  "db", "PSYCOPG2_TESTDB_HOST": s.Host, "PSYCOPG2_TESTDB_PORT": strconv.Itoa(s.Port),
			"PSYCOPG2_TESTDB_USER": s.Login, "PSYCOPG2_TESTDB_PASSWORD": s.Password, "PGSSLMODE": "disable",
		},
		connections: map[string]wire.ConnectionSettings{"db": connectionTo(s, "postgres", "db")},
	}
}

// startMariaDB starts a server with the databases db and other.
func startMariaDB(t *testing.T) *testservice.Server {
	s := testservice.MariaDB(t)
	config := mysql.NewConfig()
	config.User, config.Passwd, config.Net, config.Addr = s.Login, s.Password, "tcp", s.Addr()
	connector, err := mysql.NewConnector(config)
	must(t, err)
	db := sql.OpenDB(connector)
	for _, name := range []string{"db", "other"} {
		_, err := db.ExecContext(t.Context(), "CREATE DATABASE "+name)
		must(t, err)
	}
	must(t, db.Close())
	return s
}

func startPyMySQL(t *testing.T) *system {
	s := startMariaDB(t)
	var databases []map[string]any
	for _, name := range []string{"db", "other"} {
		databases = append(databases, map[string]any{
			"host": s.Host, "port": s.Port, "user": s.Login, "password": s.Password, "database": name, "local_infile": true, "ssl_disabled": true,
		})
	}
	return &system{
		env:         map[string]string{"DATABASES": string(windrow.JSON(databases))},
		connections: map[string]wire.ConnectionSettings{"db": connectionTo(s, "mysql", "")},
	}
}

// startRedis starts a server without a password, as the tests expect.
func startRedis(t *testing.T) *system {
	s := testservice.Redis(t)
	c := redis.NewClient(&redis.Options{Addr: s.Addr(), Password: s.Password})
	must(t, cmp.Or(c.ConfigSet(t.Context(), "requirepass", "").Err(), c.ACLDelUser(t.Context(), s.Login).Err(), c.Close()))
	s.Login, s.Password = "", ""
	url := "redis://" + s.Addr() + "/0"
	return &system{
		args:        []string{"--redis-url", url, "--redis-mod-url", url},
		connections: map[string]wire.ConnectionSettings{"db": connectionTo(s, "redis", "0")},
	}
}

// forDjango returns the two databases of Django's tests, with a connection for each.
func forDjango(engine, kind string, s *testservice.Server) *system {
	all := &system{connections: map[string]wire.ConnectionSettings{}}
	databases := map[string]any{}
	for alias, name := range map[string]string{"default": "db", "other": "other"} {
		databases[alias] = map[string]any{"ENGINE": "django.db.backends." + engine, "HOST": s.Host, "PORT": s.Port, "NAME": name, "USER": s.Login, "PASSWORD": s.Password}
		all.connections[name] = connectionTo(s, kind, name)
	}
	all.env = map[string]string{"DATABASES": string(windrow.JSON(databases))}
	return all
}
