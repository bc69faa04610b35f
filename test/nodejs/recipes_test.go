package nodejs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

func TestRecipes(t *testing.T) {
	if !*jobs {
		t.Skip("run make nodejs-suite")
	}
	s, db := newSite(t), testservice.Postgres(t)
	must(source.Push(t, s.client, "shop", "shop.js", map[string]string{"shop.js": `require("windrow").task("handle", () => {})`}))
	code := map[string]string{}
	for _, block := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllSubmatch(must(os.ReadFile("../../docs/guides/recipes.md")), -1) {
		code[string(block[1])] += string(block[2])
	}
	script := s.write(t, "recipes.mjs", code["js"]+string(must(os.ReadFile("testdata/recipes.js"))))
	client := must(filepath.Abs("../../sdk/javascript/client/dist/index.js"))
	uri := fmt.Sprintf("postgres://%s:%s@%s/%s", db.Login, db.Password, db.Addr(), db.Database)
	if out, err := exec.CommandContext(t.Context(), "node", script, client, s.node, uri, code["sql"]).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
