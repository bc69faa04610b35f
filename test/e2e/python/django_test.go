package python

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testservice"
)

// migrateShop creates the tables of the example in a task, which its users do on their machine.
const migrateShop = `

@task
def migrate():
    from django.core.management import call_command
    call_command("migrate", verbosity=0)
    call_command("loaddata", "shop", verbosity=0)
`

// checkDjango runs tasks of the example shop, with PostgreSQL.
func checkDjango(t *testing.T, c *windrow.Client) {
	checkout.OnlyFull(t) // it installs large packages
	db := testservice.Postgres(t)
	connect(t, c, "django", "postgres", db)
	checkShop(t, c, withPackages(t, copyShop(t, db), project.Options{CacheDir: packageCache(t, "django")}).Bytes)
}

// TestDjango_worksWithMySQL runs the same tasks with MariaDB, and with PyMySQL in place of mysqlclient.
func TestDjango_worksWithMySQL(t *testing.T) {
	if os.Getenv("WINDROW_LONG") == "" {
		t.Skip("run make long")
	}
	db := testservice.MariaDB(t)
	c := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1").Client()
	connect(t, c, "django", "mysql", db)
	shop := copyShop(t, db)
	edit(t, filepath.Join(shop, "shop", "settings.py"), func(text string) string { // a new server has no tables of time zones
		return strings.Replace(text, "backends.postgresql", "backends.mysql", 1) + "TIME_ZONE = \"UTC\"\n"
	})
	edit(t, filepath.Join(shop, "requirements.txt"), strings.NewReplacer("psycopg[binary]>=3.2", "pymysql").Replace)
	checkShop(t, c, withPackages(t, shop, project.Options{CacheDir: packageCache(t, "django-mysql")}).Bytes)
}

// copyShop returns a folder with the example, which uses a database and can create its tables.
func copyShop(t *testing.T, db *testservice.Server) string {
	t.Helper()
	shop := filepath.Join(t.TempDir(), "shop")
	if err := os.CopyFS(shop, os.DirFS("../../../examples/python/shop")); err != nil {
		t.Fatal(err)
	}
	edit(t, filepath.Join(shop, "orders", "tasks.py"), func(text string) string { return text + migrateShop })
	variables := fmt.Sprintf("[tool.windrow.env]\nDATABASE_HOST = %q\nDATABASE_PORT = %d\nDATABASE_NAME = %q\n", db.Host, db.Port, db.Database)
	if err := os.WriteFile(filepath.Join(shop, "pyproject.toml"), []byte(variables), 0o600); err != nil {
		t.Fatal(err)
	}
	return shop
}

func edit(t *testing.T, file string, change func(string) string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(change(string(text))), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// checkShop uploads the example and runs its tasks.
func checkShop(t *testing.T, c *windrow.Client, archive []byte) {
	t.Helper()
	if _, _, err := c.Modules.Push(t.Context(), "shop", bytes.NewReader(archive)); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ task, args, want string }{
		{"migrate", `[]`, ""},
		{"confirm", `[1]`, `"25.50"`},
		{"confirm", `[2]`, "OutOfStock"},
		{"report", `["2026-12-01"]`, `{"day":"2026-12-01","orders":1,"sales":"25.50"}`},
	} {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "shop.orders.tasks." + x.task, Args: json.RawMessage(x.args)})
		if err != nil {
			t.Fatal(err)
		}
		found := string(got.Result)
		if got.Error != nil {
			found = got.Error.Type
		}
		if found != x.want && x.want != "" || x.want == "" && got.Error != nil {
			t.Errorf("%s%s: got %s %+v, want %s", x.task, x.args, found, got.Error, x.want)
		}
	}
}
