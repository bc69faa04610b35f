package drivers

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/redis/go-redis/v9"

	"github.com/windrow-dev/windrow/internal/testservice"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// suite is the test suite of a driver.
type suite struct {
	name     string
	source   archive
	files    []string // files and folders of the archive that the tests need
	packages []string // scripts/constraints.txt has their versions
	imports  []string // modules that each part needs
	prepare  string   // names a function of runner.py
	args     []string // for pytest
	parts    []string // patterns of files or folders; each match runs in a process or an attempt of its own
	// start starts a fresh system. It returns the settings for the tests, and their connections.
	start func(*testing.T) *system
	// reasons lists the differences that a connection causes. docs/connections.md explains them.
	reasons []reason
}

// system is what the tests of a suite connect to.
type system struct {
	env         map[string]string
	args        []string // for pytest
	connections map[string]windrow.ConnectionSettings
}

var django = archive{"django==6.1.4", "15426d60693e8d1cdeb73cbbb776a2222a6953cf9e16de32e303bd9581e3cbef"}

// suites lists the cheap ones first.
var suites = []suite{
	{
		name: "down", files: []string{"test_down.py"}, parts: []string{"test_down.py"}, start: startNothing,
		packages: []string{"psycopg[binary]", "psycopg2-binary", "pymysql", "redis", "requests"},
	},
	{
		name: "pymysql", source: archive{"p/python-pymysql/python-pymysql_1.1.1.orig.tar.xz", "a501d7580f3db3738272838d01d31701c14cd3f3db804f798f6f3324ef83821e"},
		files: []string{"pymysql/tests"}, parts: []string{"pymysql/tests"}, prepare: "pymysql", start: startPyMySQL,
		packages: []string{"pymysql"}, imports: []string{"pymysql"}, reasons: mysqlReasons,
	},
	{
		name: "psycopg2", source: archive{"psycopg2==2.9.13", "d36784fc2dae69523ba4b79c7d1d1b4d6e83e87836874f111262f4db940b16a6"},
		files: []string{"tests"}, parts: []string{"tests"}, start: startPsycopg,
		packages: []string{"psycopg2-binary"}, imports: []string{"psycopg2.extras"}, reasons: postgresReasons,
	},
	{
		name: "redis", source: archive{"redis==8.2.1", "5006c60d5f9d2e907cd8e6c6c86353cac4e98373a3325f12bbfca8d160c5f9c7"},
		files: []string{"tests"}, parts: redisParts(), start: startRedis,
		args:     []string{"-p", "pytest_asyncio.plugin", "-o", "asyncio_mode=auto", "-m", "not onlycluster and not redismod and not ssl and not cp_integration"},
		packages: []string{"redis", "pytest-asyncio"}, imports: []string{"redis.asyncio", "pytest_asyncio.plugin"}, reasons: redisReasons,
	},
	{
		name: "psycopg", source: archive{"p/psycopg3/psycopg3_3.3.5.orig.tar.xz", "790b75b29062c289a03de41da4040fdcc19779e2e634c74079b08c399cfddf1f"},
		files: []string{"tests"}, parts: []string{"tests/pq", "tests/test_*.py", "tests/types/test_*.py"}, start: startPsycopg,
		args:     []string{"-p", "anyio.pytest_plugin", "-m", "not mypy and not refcount and not timing"}, // they test no connection, or need a quiet machine
		packages: []string{"psycopg[binary]", "anyio", "tzdata"}, imports: []string{"psycopg", "anyio.pytest_plugin"}, reasons: postgresReasons,
	},
	{
		name: "django-postgresql", source: django, files: []string{"tests/backends"}, parts: []string{"tests/backends"}, args: djangoArgs, prepare: "django",
		start:    func(t *testing.T) *system { return forDjango("postgresql", "postgres", startPostgres(t)) },
		packages: []string{"django", "psycopg[binary]", "tzdata"}, imports: []string{"django.test", "psycopg"}, reasons: postgresReasons,
	},
	{
		name: "django-mysql", source: django, files: []string{"tests/backends"}, parts: []string{"tests/backends"}, args: djangoArgs, prepare: "django",
		start:    func(t *testing.T) *system { return forDjango("mysql", "mysql", startMariaDB(t)) },
		packages: []string{"django", "pymysql", "tzdata"}, imports: []string{"django.test", "pymysql"}, reasons: mysqlReasons,
	},
}

var djangoArgs = []string{"-o", "python_files=test*.py", "--ignore=tests/backends/oracle", "--ignore=tests/backends/sqlite"}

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

var (
	postgresReasons = []reason{
		{`test connection needs no password`, "every password is accepted"},
		{`does not exist in this connection`, "other databases are refused"},
		{`::test_(nodb_cursor|create_test_db):`, "other databases are refused"}, // Django asks for the database postgres
	}
	mysqlReasons = []reason{
		{`test_issue_36`, "the id of a session can be that of a former one"},
		{`is for database`, "other databases are refused"},
	}
	redisReasons = []reason{
		{`is refused for tasks`, "the command is refused"},
		{`::test_auth: .*DID NOT RAISE`, "every password is accepted"},
	}
)

// connectionTo returns a connection to a server. An attempt can open 32 streams, and some tests do not close theirs.
func connectionTo(s *testservice.Server, kind, database string) windrow.ConnectionSettings {
	return windrow.ConnectionSettings{
		Type: kind, Host: s.Host, Port: uint32(s.Port), Schema: database, Login: s.Login, Password: &s.Password,
		Extra: map[string]json.RawMessage{"pool_size": windrow.JSON(32), "tls": windrow.JSON("off")},
	}
}

func startNothing(*testing.T) *system {
	all := map[string]windrow.ConnectionSettings{}
	for kind, port := range map[string]uint32{"postgres": 1, "mysql": 2, "redis": 3, "smtp": 5} {
		all[kind] = windrow.ConnectionSettings{Type: kind, Host: "127.0.0.1", Port: port}
	}
	all["http"] = windrow.ConnectionSettings{BaseURL: "http://127.0.0.1:4"}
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
		connections: map[string]windrow.ConnectionSettings{"db": connectionTo(s, "postgres", "db")},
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
		connections: map[string]windrow.ConnectionSettings{"db": connectionTo(s, "mysql", "")},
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
		connections: map[string]windrow.ConnectionSettings{"db": connectionTo(s, "redis", "0")},
	}
}

// forDjango returns the two databases of Django's tests, with a connection for each.
func forDjango(engine, kind string, s *testservice.Server) *system {
	all := &system{connections: map[string]windrow.ConnectionSettings{}}
	databases := map[string]any{}
	for alias, name := range map[string]string{"default": "db", "other": "other"} {
		databases[alias] = map[string]any{"ENGINE": "django.db.backends." + engine, "HOST": s.Host, "PORT": s.Port, "NAME": name, "USER": s.Login, "PASSWORD": s.Password}
		all.connections[name] = connectionTo(s, kind, name)
	}
	all.env = map[string]string{"DATABASES": string(windrow.JSON(databases))}
	return all
}
