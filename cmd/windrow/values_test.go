package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/node/keys"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// awkwardValues returns strings, JSON texts and invalid UTF-8 that programs tend to change.
func awkwardValues(t *testing.T) (values []string) {
	t.Helper()
	text, err := os.ReadFile("../../test/suite/awkward-values.json")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Strings, JSON []string
		Bytes         [][]byte `json:"bytes_base64"`
	}
	if err := json.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	for _, b := range file.Bytes {
		values = append(values, string(b))
	}
	return append(append(values, file.Strings...), file.JSON...)
}

// decoded decodes JSON without rounding its numbers.
func decoded(t *testing.T, text []byte) (value any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&value); err != nil {
		t.Fatalf("decode %q: %v", text, err)
	}
	return value
}

// shown returns the value at a path such as "kwargs.k" in the output of a show command, or "" if it is omitted.
func shown(t *testing.T, kind, name, path string) any {
	t.Helper()
	value := decoded(t, []byte(invoke(t, "", kind, "show", name, "-o", "json").Want(t, cli.ExitOK).Stdout))
	for field := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		member, exists := object[field]
		if !exists {
			return ""
		}
		value = member
	}
	return value
}

// connection returns a connection with its decrypted credentials, as a task would use it.
func (s *shop) connection(name string) *secret.Target {
	s.t.Helper()
	ring, err := keys.Load(s.node.DataDir(), "", false)
	if err != nil {
		s.t.Fatal(err)
	}
	store := &secret.Store{Documents: s.node.Server(), Keys: ring}
	target, err := store.Target("default", name)
	if err != nil {
		s.t.Fatal(err)
	}
	return target
}

func TestValues_areKeptOrRejected(t *testing.T) {
	s := newShop(t)
	s.push("v", `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","params":{"properties":{"k":{}}},"tasks":{"pay":{"task":".pay"}}}]`)
	s.do("workflow pause bill")
	s.do("secret set key --file values_test.go")
	s.do("connection set uses-key postgresql://etl@db.example.com/shop")
	invoke(t, "${secrets.key}", "connection", "set", "uses-key", "--password-file", "-").Want(t, cli.ExitOK)

	// These functions read a value back. id is the output of the command that sent it.
	field := func(kind, name, path string) func(string) any {
		return func(id string) any { return shown(t, kind, strings.ReplaceAll(name, "ID", id), path) }
	}
	password := func(name string) func(string) any {
		return func(string) any { return s.connection(name).Password }
	}
	// These functions return what a value means. The default is the string itself.
	jsonOrString := func(v string) any {
		if json.Valid([]byte(v)) {
			return decoded(t, []byte(v))
		}
		return v
	}
	oneLine := func(v string) any {
		if strings.Count(v, "\n") == 1 && strings.HasSuffix(v, "\n") {
			return strings.TrimRight(v, "\r\n")
		}
		return v
	}

	const submit = "task submit shop.pay --countdown 1h "
	// In a command, VALUE is the value itself, QUOTED its JSON string and ESCAPED its URL encoding. It is also on stdin.
	for w, way := range []struct {
		command string
		read    func(id string) any
		meaning func(string) any
	}{
		{submit + "--arg=VALUE", func(id string) any { return shown(t, "task", id, "args").([]any)[0] }, jsonOrString},
		{submit + "--kwarg=k=VALUE", field("task", "ID", "kwargs.k"), jsonOrString},
		{submit + "--kwarg=k=QUOTED", field("task", "ID", "kwargs.k"), nil},
		{submit + "--input=QUOTED", field("task", "ID", "input"), nil},
		{submit + "--label=k=VALUE", field("task", "ID", "labels.k"), nil},
		{submit + "--option=fairness_key=VALUE", field("task", "ID", "fairness_key"), nil},
		{"workflow run bill --param=k=VALUE", field("run", "ID", "params.k"), jsonOrString},
		{"schedule set s shop.pay --cron @yearly --kwarg=k=VALUE", field("schedule", "s", "definition.kwargs.k"), jsonOrString},
		{"variable set v -", field("variable", "v", "value"), jsonOrString},
		{"variable set v - --text", field("variable", "v", "value"), nil},
		{"variable set v 1 --description=VALUE", field("variable", "v", "description"), nil},
		{"state set k -", field("state", "k", "value"), jsonOrString},
		{"state set k - --text", field("state", "k", "value"), nil},
		{"secret set key", password("uses-key"), nil},
		{"connection set file postgresql://etl@db.example.com/shop --password-file -", password("file"), oneLine},
		{"connection set url postgresql://etl:ESCAPED@db.example.com/shop", password("url"), nil},
		{"connection set login postgresql://db.example.com/shop --login=VALUE", field("connection", "login", "login"), nil},
		{"connection set api https://example.com --header=K=VALUE", func(string) any { return s.connection("api").Headers["K"] }, nil},
	} {
		const ordinary = "tea"
		for v, value := range append(awkwardValues(t), ordinary) {
			if testing.Short() && (v+w)%8 != 0 {
				continue // a short run tries an eighth of the combinations
			}
			if strings.Contains(way.command, "QUOTED") && !utf8.ValidString(value) {
				continue // JSON cannot express it
			}
			escaped := strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
			fill := strings.NewReplacer("VALUE", value, "QUOTED", string(windrow.JSON(value)), "ESCAPED", escaped)
			args := strings.Fields(way.command)
			for i := range args {
				args[i] = fill.Replace(args[i])
			}
			o := invoke(t, value, args...)
			rejected := o.Code == cli.ExitUsage || o.Code == cli.ExitRefused
			if rejected && value != ordinary {
				continue
			}
			if o.Code != cli.ExitOK {
				t.Errorf("%s with %q: %+v", way.command, value, o)
				break
			}
			var want any = value
			if way.meaning != nil {
				want = way.meaning(value)
			}
			if got := way.read(strings.TrimSpace(o.Stdout)); !reflect.DeepEqual(got, want) {
				t.Errorf("%s changed %#v to %#v", way.command, want, got)
			}
		}
	}
}

func TestSet_changesOnlyWhatItNames(t *testing.T) {
	s := newShop(t)
	s.push("v", `"tasks":[{"name":"pay"}]`)
	for _, c := range []struct{ kind, create, update, path, want string }{
		{"schedule", "shop.pay --cron @yearly --timezone Asia/Tokyo --kwarg a=1", "--kwarg b=2", "definition.kwargs", "map[a:1 b:2]"},
		{"schedule", "", "--cron @monthly", "definition.timezone", "Asia/Tokyo"},
		{"schedule", "", "--unset kwargs.a", "definition.kwargs", "map[b:2]"},
		{"webhook", "https://example.com --max-attempts 3 --header A=1", "--timeout 5s", "max_attempts", "3"},
		{"webhook", "", "--header B=2", "headers", "[A B]"},
		{"variable", "1 --description kept", "2", "description", "kept"},
		{"connection", "https://example.com --header A=1 --module shop", "--header B=2", "headers", "map[A:*** B:***]"},
		{"connection", "", "--unset headers.A", "modules", "[shop]"},
	} {
		if c.create != "" {
			s.do(c.kind + " set x " + c.create)
		}
		s.do(c.kind + " set x " + c.update)
		if got := fmt.Sprint(shown(t, c.kind, "x", c.path)); got != c.want {
			t.Errorf("after %s set %s, %s is %s, want %s", c.kind, c.update, c.path, got, c.want)
		}
	}
}

func TestConnectionSet_keepsTLSAndGuardsThePassword(t *testing.T) {
	s := newShop(t)
	s.do(`connection set db postgresql://etl:old@db.example.com/shop --extra {"tls":"verify","exactly_once":true}`)
	invoke(t, "new\n", "connection", "set", "db", "--password-file", "-").Want(t, cli.ExitOK)
	for _, update := range []string{"postgresql://etl@other.example.com/shop", "--host other.example.com", "--port 1", `--extra {"tls":"off"}`, "--unset extra.tls"} {
		invoke(t, "", strings.Fields("connection set db "+update)...).Want(t, cli.ExitRefused).Says(t, "--ask-password")
	}
	s.do("connection set db --description warehouse")
	db := s.connection("db")
	if got := fmt.Sprintf("%s %s %s %s", db.Host, db.Password, db.Extra["tls"], db.Extra["exactly_once"]); got != `db.example.com new "verify" true` {
		t.Errorf("the connection has %s", got)
	}
	s.do("connection set db --host other.example.com --unset password")
	if db := s.connection("db"); db.Password != "" {
		t.Errorf("the new host inherited the password %q", db.Password)
	}
}
