package python

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"flag"
	"fmt"
	"image"
	"image/jpeg"
	"image/png"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

var update = flag.Bool("update", false, "write the table in docs/guides/python-packages.md anew")

// TestPackages installs common packages with compiled code as a new user does, and uses each in a task.
func TestPackages(t *testing.T) {
	if os.Getenv("WINDROW_LONG") == "" {
		t.Skip("run make python-packages")
	}
	c := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t)).Client()
	t.Run("pandas", func(t *testing.T) { checkSales(t, c) })
	t.Run("pictures", func(t *testing.T) { checkPictures(t, c) })
	t.Run("older", func(t *testing.T) {
		replacePins(t, "\n"+docs.Read(t, "testdata/older/requirements.txt"))
		pushFirst(t, c, "older", "testdata/older")
		for _, line := range resultOf[[]string](t, c, "older.differences") {
			t.Errorf("unlike on Linux, %s", line)
		}
	})
	t.Run("common", func(t *testing.T) {
		archive := pushFirst(t, c, "common", "testdata/common")
		checkTable(t, c)
		other := testnode.Start(t).Client()
		if _, _, err := other.Modules.Push(t.Context(), "common", bytes.NewReader(archive.Bytes)); err != nil {
			t.Fatal(err)
		}
		checkDraws(t, c, other)
	})
}

// pushFirst pushes a project with an empty cache, and logs how long that takes.
func pushFirst(t *testing.T, c *windrow.Client, name, path string) *project.Archive {
	began := time.Now()
	archive := withPackages(t, path, project.Options{CacheDir: t.TempDir()})
	installed := time.Since(began)
	if _, _, err := c.Modules.Push(t.Context(), name, bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	t.Logf("the first push took %.0f s, of which %.0f s to install; it has %.1f MB", time.Since(began).Seconds(), installed.Seconds(), float64(len(archive.Bytes))/1e6)
	return archive
}

// resultOf runs a task that must succeed, and decodes its result.
func resultOf[T any](t *testing.T, c *windrow.Client, task string, args ...any) (result T) {
	t.Helper()
	done, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: task, Args: windrow.JSON(append([]any{}, args...))})
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(done.Result, &result); err != nil {
		t.Fatalf("%s: %v, %+v", task, err, done.Error)
	}
	return result
}

func checkSales(t *testing.T, c *windrow.Client) {
	const example = "../../../examples/python/sales"
	pushFirst(t, c, "sales", example)
	if got := resultOf[map[string]any](t, c, "sales.summarize", docs.Read(t, example+"/orders.csv")); got["revenue"] != 6489.34 {
		t.Errorf("got %v", got)
	}
}

func checkPictures(t *testing.T, c *windrow.Client) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	secret := wire.SecretSettings{Value: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), Modules: []string{"pictures"}}
	if _, err := c.Secrets.Put(t.Context(), "signing-key", secret); err != nil {
		t.Fatal(err)
	}
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 4000, 3000))); err != nil {
		t.Fatal(err)
	}
	pushFirst(t, c, "pictures", "../../../examples/python/pictures")
	got := resultOf[struct{ JPEG, Signature []byte }](t, c, "pictures.thumbnail", picture.Bytes())
	if small, err := jpeg.DecodeConfig(bytes.NewReader(got.JPEG)); err != nil || small.Width != 200 || small.Height != 150 {
		t.Errorf("got %+v, %v", small, err)
	}
	if !bytes.Equal(got.Signature, ed25519.Sign(key, got.JPEG)) {
		t.Error("the signature is wrong")
	}
}

// checkTable uses each package, and compares the outcomes with the documentation.
func checkTable(t *testing.T, c *windrow.Client) {
	type description struct {
		Version, Check string
		Wasm           bool
	}
	all := resultOf[map[string]description](t, c, "common.packages")
	var table strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		d := all[name]
		done, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "common.check", Args: windrow.JSON([]string{name})})
		if err != nil {
			t.Fatal(err)
		}
		how := "in pure Python"
		switch {
		case done.Error != nil && done.Error.Type == "unavailable_package":
			how = "**no**"
		case done.Error != nil:
			t.Errorf("%s: %+v", name, done.Error)
		case name == "greenlet" || name == "orjson":
			how = "with Windrow's replacement"
		case slices.ContainsFunc(wheel.DefaultStore().List(), func(f wheel.File) bool { return strings.TrimSuffix(f.Name, "-c") == name }):
			how = "from the wheelhouse"
		case d.Wasm || name == "argon2-cffi": // its compiled part is another package
			how = "with its own wheel"
		}
		fmt.Fprintf(&table, "| %s | %s | %s | %s |\n", name, d.Version, how, d.Check)
	}
	const page, head = "../../../docs/guides/python-packages.md", "| Package | Version | Works | Check |\n| --- | --- | --- | --- |\n"
	before, rest, _ := strings.Cut(docs.Read(t, page), head)
	documented, after, _ := strings.Cut(rest, "\n\n")
	if *update && !t.Failed() {
		if err := os.WriteFile(page, []byte(before+head+table.String()+"\n"+after), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if documented+"\n" != table.String() {
		t.Errorf("%s should have this table; run the test with -update:\n%s", page, &table)
	}
}

// checkDraws verifies that attempts on several nodes get different keys, nonces and ids, and that their clocks move on.
func checkDraws(t *testing.T, nodes ...*windrow.Client) {
	type draws struct {
		Unique        []string
		Seeded, Clock float64
	}
	seen := map[string]bool{}
	for _, c := range nodes {
		last := resultOf[draws](t, c, "common.draw")
		for range 300 {
			got := resultOf[draws](t, c, "common.draw")
			if got.Seeded != last.Seeded || got.Clock <= last.Clock {
				t.Fatalf("%+v follows %+v", got, last)
			}
			for i, value := range got.Unique {
				if seen[value] {
					t.Fatalf("two attempts have the same value number %d", i)
				}
				seen[value] = true
			}
			last = got
		}
	}
}
