package airflow

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// shown returns connections as one line each.
func shown(t *testing.T, list []Connection) string {
	t.Helper()
	var b strings.Builder
	for _, c := range list {
		if c.Err != nil {
			b.WriteString(c.Name + ": " + c.Err.Error() + "\n")
			continue
		}
		raw, err := json.Marshal(c.Settings)
		if err != nil {
			t.Fatal(err)
		}
		b.WriteString(c.Name + " " + string(raw) + "\n")
	}
	return b.String()
}

const warehouse = `warehouse {"type":"postgres","host":"db.example.com","port":5432,"schema":"shop","login":"etl","password":"p@ss",` +
	`"extra":{"sslmode":"require"}}` + "\n"

func TestRead_readsEveryFormat(t *testing.T) {
	for name, text := range map[string]string{
		"JSON": `{"warehouse": {"conn_type": "postgres", "description": null, "login": "etl", "password": "p@ss", "host": ` +
			`"db.example.com", "port": 5432, "schema": "shop", "extra": "{\"sslmode\": \"require\"}"}}`,
		"YAML": "warehouse:\n  conn_type: postgresql\n  description: null\n  extra: '{\"sslmode\": \"require\"}'\n  host: " +
			"db.example.com\n  login: etl\n  password: p@ss\n  port: 5432\n  schema: shop\n",
		"JSON with a URL":           `{"warehouse": "postgres://etl:p%40ss@db.example.com:5432/shop?sslmode=require"}`,
		"YAML of a secrets backend": "warehouse:\n- conn_uri: postgres://etl:p%40ss@db.example.com:5432/shop\n  extra_dejson: {sslmode: require}\n",
		"env":                       "warehouse=postgres://etl:p%40ss@db.example.com:5432/shop?sslmode=require\n",
		"env with JSON": `warehouse={"conn_type": "postgres", "login": "etl", "password": "p@ss", "host": "db.example.com", "port": "5432", ` +
			`"schema": "shop", "extra": {"sslmode": "require"}}`,
		"variables": "# Airflow\nPATH=/bin\nSHELL=a\nb\nexport " +
			"AIRFLOW_CONN_WAREHOUSE='postgresql://etl:p%40ss@db.example.com:5432/shop?sslmode=require'\n",
	} {
		list, err := Read([]byte(text))
		if got := shown(t, list); err != nil || got != warehouse {
			t.Errorf("%s: %s%v", name, got, err)
		}
	}
	for _, text := range []string{"", "hello", "[1]", "{"} {
		if list, err := Read([]byte(text)); err == nil {
			t.Errorf("%q: %+v", text, list)
		}
	}
}

func TestRead_explainsProblems(t *testing.T) {
	list, err := Read([]byte(`{"cloud": {"conn_type": "google_cloud_platform", "extra": "{}"}, "odd": 7,
		"text": {"conn_type": "mysql", "extra": "secret"}, "url": "postgres:secret",
		"web": {"conn_type": "http", "host": "https://api.example.com", "extra": "{\"X-Key\": \"k\", \"timeout\": 5}"}}`))
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Split(shown(t, list), "\n")
	for i, want := range []string{`cloud: tasks cannot use the type "google_cloud_platform"`, "odd: it is neither", "text: its extra is not a JSON object",
		"url: uri: not a valid URL", `web {"type":"http","host":"https://api.example.com","headers":{"X-Key":"k"},"extra":{"default_headers":true,"timeout":5}}`} {
		if !strings.HasPrefix(got[i], want) || strings.Contains(got[i], "secret") {
			t.Errorf("got %s, want %s", got[i], want)
		}
	}
}

func TestRead_explainsHowToSetUpSSH(t *testing.T) {
	for text, address := range map[string]string{
		"tools=ssh://ann:hidden@example.com": "example.com:22",
		`{"tools": {"conn_type": "sftp", "host": "example.com", "port": 2222, "password": "hidden"}}`: "example.com:2222",
	} {
		list, err := Read([]byte(text))
		for _, want := range []string{"connection set tools tcp://" + address + "`", "secret set tools", `AIRFLOW_CONN_TOOLS = "${secrets.tools}"`} {
			if got := shown(t, list); err != nil || !strings.Contains(got, want) || strings.Contains(got, "hidden") {
				t.Errorf("got %s%v, want %s", got, err, want)
			}
		}
	}
}

func TestReadFolder(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{"AIRFLOW_CONN_WAREHOUSE": "postgres://etl:p%40ss@db.example.com:5432/shop?sslmode=require\n", ".hidden": "x"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	list, err := ReadFolder(folder)
	if got := shown(t, list); err != nil || got != warehouse {
		t.Errorf("%s%v", got, err)
	}
}
