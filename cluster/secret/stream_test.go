package secret

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
)

// withTasks returns a module whose tasks have these capabilities.
func withTasks(tasks map[string][]string) any {
	list := []any{}
	for name, capabilities := range tasks {
		list = append(list, map[string]any{"name": name, "capabilities": capabilities})
	}
	return map[string]any{"tasks": list}
}

func streamStore() *Store {
	docs := documents{
		command.KindModule + "/etl": withTasks(map[string][]string{
			"load": {"connection:warehouse", "connection:billing", "connection:cache", "connection:mail", "connection:crm", "http:old", "connection:minio", "connection:odd"},
			"copy": {"connection:s3", "connection:minio"}, "both": {"connection:s3", "connection:Lake"},
			"twin": {"connection:warehouse", "connection:replica"}, "bare": nil, "late": {"connection:missing"},
			"hosts": {"connection:db.example.com", "connection:alone.example", "connection:crm.example"}, "apis": {"connection:crm", "connection:crm2"}, "star": {"connection:*"},
		}),
		command.KindModule + "/" + queue.Builtin: withTasks(map[string][]string{"sql": {"connection:*"}}),
	}
	for name, c := range map[string]command.Connection{
		"warehouse": {Type: "postgres", Host: "DB.example.com"},
		"replica":   {Type: "postgresql", Host: "db.example.com", Port: 5432},
		"billing":   {Type: "mysql", Host: "db.example.com", Port: 3307, Modules: []string{"report"}},
		"cache":     {Type: "valkey", Host: "::1", Port: 7000},
		"mail":      {Type: "smtp", Host: "smtp.example.com"},
		"crm":       {Type: "http", BaseURL: "https://crm.example/api"},
		"crm2":      {Type: "http", BaseURL: "https://crm.example/api2"},
		"old":       {Type: "mysql", Host: "old.example"},
		"s3":        {Type: "aws"},
		"minio":     {Type: "s3", Extra: map[string]json.RawMessage{"endpoint_url": json.RawMessage(`"http://minio.example:9000"`)}},
		"Lake":      {Type: "aws"},
		"odd":       {Type: "oracle", Host: "odd.example"},
		"alone":     {Type: "tcp", Host: "alone.example", Port: 99},
	} {
		docs[command.KindConnection+"/"+name] = c
	}
	return &Store{Documents: docs, Log: slog.New(slog.DiscardHandler)}
}

func TestStore_ForStream_findsTheConnection(t *testing.T) {
	s := streamStore()
	for _, x := range []struct {
		task, host string
		port       int
		want, as   string
	}{
		{"load", "warehouse", 0, "warehouse", "postgres"},
		{"load", "warehouse", 1, "warehouse", "postgres"},
		{"load", "db.example.com", 5432, "warehouse", "postgres"},
		{"load", "db.EXAMPLE.com.", 5432, "warehouse", "postgres"},
		{"load", "[0:0::1]", 7000, "cache", "redis"},
		{"load", "smtp.example.com", 465, "mail", "smtp"},
		{"load", "crm.example", 443, "crm", "http"},
		{"copy", "logs.s3.eu-west-1.amazonaws.com", 443, "s3", "aws"},
		{"load", "logs.minio.example", 9000, "minio", "aws"},
		{"load", "s3.from-connection.amazonaws.com", 443, "minio", "aws"},
		{"both", "lake", 80, "Lake", "aws"},
		{"star", "lake", 80, "Lake", "aws"},
		{"both", "my.logs.lake", 80, "Lake", "aws"},
		{"twin", "replica", 5432, "replica", "postgres"},
		{"hosts", "alone.example", 99, "alone", "tcp"},
	} {
		got, err := s.ForStream(&queue.Spec{Namespace: "default", Module: "etl", Task: x.task}, x.host, x.port)
		if err != nil || got.Name != x.want || got.Type != x.as {
			t.Errorf("%+v: %+v, %v", x, got, err)
		}
	}
	if got, err := s.ForStream(&queue.Spec{Namespace: "default", Module: queue.Builtin, Task: "sql"}, "alone", 0); err != nil || got.Host != "alone.example" {
		t.Errorf("a built-in task got %+v, %v", got, err)
	}
}

func TestStore_ForStream_returnsAllDatabasesOfAServer(t *testing.T) {
	s := streamStore()
	for _, task := range []string{"twin", "hosts"} {
		got, err := s.ForStream(&queue.Spec{Namespace: "default", Module: "etl", Task: task}, "db.example.com", 5432)
		if err != nil || len(got.Others) != 1 || got.Others[0].Name == got.Name {
			t.Errorf("%s: %+v, %v", task, got, err)
		}
	}
	if got, err := s.ForStream(&queue.Spec{Namespace: "default", Module: "etl", Task: "load"}, "db.example.com", 5432); err != nil || got.Others != nil {
		t.Errorf("a task with one of them: %+v, %v", got, err)
	}
}

func TestStore_ForStream_explainsRefusals(t *testing.T) {
	s := streamStore()
	for _, x := range []struct {
		task, host string
		port       int
		want       string
	}{
		{"bare", "db.example.com", 5432, `the task names no connection for db.example.com:5432: add connections=["replica"] or connections=["warehouse"] to it`},
		{"bare", "db.example.com", 3307, `windrow connection set`}, // exists, but not for this module
		{"bare", "warehouse", 5432, `add connections=["warehouse"] to it`},
		{"apis", "crm.example", 443, `choose one by using its name as the host, such as "crm"`},
		{"both", "s3.amazonaws.com", 443, `connections s3 and Lake lead to AWS: choose one with endpoint_url="http://s3"`},
		{"load", "billing", 0, "module etl is not allowed to use connection billing"},
		{"load", "old", 0, "build the module again"},
		{"load", "old.example", 3306, "build the module again"},
		{"load", "odd", 0, "change the type to tcp"},
		{"load", "crm.example", 80, "connection crm is for another port of crm.example, not for 80"},
		{"hosts", "crm.example", 443, "several connections for crm.example:443 (crm, crm2)"},
		{"hosts", "db.example.com", 3307, "no connection for db.example.com:3307 that module etl can use"},
		{"late", "db.other.example", 5432, `no connection "missing"`},
		{"load", "amazonaws.com.evil.example", 443, "no connection for amazonaws.com.evil.example:443"},
		{"load", "169.254.169.254", 80, "no connection for 169.254.169.254:80"},
	} {
		got, err := s.ForStream(&queue.Spec{Namespace: "default", Module: "etl", Task: x.task}, x.host, x.port)
		if err == nil || !strings.Contains(err.Error(), x.want) {
			t.Errorf("%+v: %+v, %v", x, got, err)
		}
	}
}

// TestStore_Target_followsSecrets verifies that a cached connection changes with its
// document and with the secrets that it refers to.
func TestStore_Target_followsSecrets(t *testing.T) {
	keys := testKeys(t)
	seal := func(v string, to ...string) string {
		sealed, err := keys.Seal([]byte(v), to...)
		if err != nil {
			t.Fatal(err)
		}
		return sealed
	}
	c := command.Connection{Type: "postgres", Host: "db.example.com"}
	c.Sealed = seal(`{"password":"${secrets.db}"}`, command.KindConnection, "default", "warehouse", c.Target())
	docs := documents{
		command.KindConnection + "/warehouse": c,
		command.KindSecret + "/db":            command.Secret{Sealed: seal("first", command.KindSecret, "default", "db")},
	}
	s := &Store{Keys: keys, Log: slog.New(slog.DiscardHandler), Documents: docs}
	versions := map[uint64]bool{}
	get := func(password, login string) *Target {
		t.Helper()
		got, err := s.Target("default", "warehouse")
		if err != nil || got.Password != password || got.Login != login {
			t.Fatalf("%+v, %v", got, err)
		}
		versions[got.Version] = true
		return got
	}
	if first, second := get("first", ""), get("first", ""); first != second {
		t.Error("the connection was decrypted twice")
	}
	docs[command.KindSecret+"/db"] = command.Secret{Sealed: seal("second", command.KindSecret, "default", "db")}
	get("second", "")
	c.Login = "etl"
	docs[command.KindConnection+"/warehouse"] = c
	get("second", "etl")
	if len(versions) != 3 {
		t.Errorf("versions %v", versions)
	}
	delete(docs, command.KindSecret+"/db")
	if _, err := s.Target("default", "warehouse"); err == nil || !strings.Contains(err.Error(), "no secret db") {
		t.Errorf("without the secret: %v", err)
	}
}

// stored returns the same bytes for a document each time, as the state machine does.
type stored struct {
	documents
	bodies map[string]command.Document
}

func (s stored) Document(kind, _, name string, _ uint32) (command.Document, bool) {
	d, ok := s.bodies[kind+"/"+name]
	return d, ok
}

// BenchmarkStore_ForStream measures the lookup for each stream that a task opens.
func BenchmarkStore_ForStream(b *testing.B) {
	docs := streamStore().Documents.(documents)
	all := stored{docs, map[string]command.Document{}}
	for key := range docs {
		kind, name, _ := strings.Cut(key, "/")
		all.bodies[key], _ = docs.Document(kind, "default", name, 0)
	}
	s := &Store{Documents: all, Log: slog.New(slog.DiscardHandler)}
	task := &queue.Spec{Namespace: "default", Module: "etl", Task: "load"}
	for _, host := range []string{"warehouse", "db.example.com"} {
		b.Run(host, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := s.ForStream(task, host, 5432); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestStore_CheckStarter(t *testing.T) {
	s := streamStore()
	for _, x := range []struct{ task, name, want string }{
		{"load", "warehouse", ""},
		{"load", "old", "http:old"},
		{"load", "Warehouse", "does not name"}, // the built-in task would use another connection
		{"load", "s3", "does not name"},
		{"bare", "warehouse", "does not name"},
		{"star", "warehouse", ""},
		{"load", "billing", "not allowed"},
		{"late", "missing", "no connection"},
	} {
		err := s.CheckStarter("default", &submit.Starter{Module: "etl", Version: 1, Task: x.task}, x.name)
		if x.want == "" && err != nil || x.want != "" && (err == nil || !strings.Contains(err.Error(), x.want)) {
			t.Errorf("%s, %s: got %v, want %q", x.task, x.name, err, x.want)
		}
	}
}
