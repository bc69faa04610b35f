package python

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testservice"
)

// checkAsyncSessions runs tasks that use SQLAlchemy's AsyncSession with an address for asyncpg.
func checkAsyncSessions(t *testing.T, c *windrow.Client) {
	checkout.OnlyFull(t) // it installs large packages
	db := testservice.Postgres(t)
	folder := t.TempDir()
	job, err := os.ReadFile("testdata/accounts/accounts.py")
	if err != nil {
		t.Fatal(err)
	}
	variables := fmt.Sprintf("[tool.windrow.env]\nDATABASE_URL = \"postgresql+asyncpg://%s:%d/%s\"\n", db.Host, db.Port, db.Database)
	for file, text := range map[string]string{"accounts.py": string(job), "pyproject.toml": variables} {
		if err := os.WriteFile(filepath.Join(folder, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	archive := withPackages(t, filepath.Join(folder, "accounts.py"), project.Options{CacheDir: packageCache(t, "accounts")})
	connect(t, c, "accounts", "postgres", db)
	if _, _, err := c.Modules.Push(t.Context(), "accounts", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ task, args, want string }{
		{"create", `[2]`, "null"},
		{"pay_often", `[1,20]`, "[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20]"},
		{"total", `[]`, "20"},
		{"echo", `[1000000]`, "true"},
	} {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "accounts." + x.task, Args: json.RawMessage(x.args)})
		if err != nil || got.Error != nil || string(got.Result) != x.want {
			t.Errorf("%s%s: got %s %+v, %v", x.task, x.args, got.Result, got.Error, err)
		}
	}
}
